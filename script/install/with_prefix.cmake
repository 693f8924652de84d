# Installs the files that name the prefix. It runs at `cmake --install`, because --prefix may be
# given only then.
get_filename_component(CMAKE_INSTALL_PREFIX "${CMAKE_INSTALL_PREFIX}/" ABSOLUTE)
foreach(dir BINDIR LIBDIR INCLUDEDIR SYSCONFDIR)
  cmake_path(APPEND CMAKE_INSTALL_PREFIX "${CMAKE_INSTALL_${dir}}"
    OUTPUT_VARIABLE CMAKE_INSTALL_FULL_${dir})
endforeach()
if(CMAKE_INSTALL_FULL_SYSCONFDIR STREQUAL "/usr/etc")
  set(CMAKE_INSTALL_FULL_SYSCONFDIR /etc)
endif()
cmake_path(APPEND CMAKE_INSTALL_PREFIX "${PH_UNIT_DIR}" OUTPUT_VARIABLE units)
set(config "${CMAKE_INSTALL_FULL_SYSCONFDIR}/prochub/node.conf")

foreach(file "${units}/prochub.service" "${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig/prochub.pc")
  cmake_path(GET file FILENAME name)
  cmake_path(GET file PARENT_PATH folder)
  configure_file("${CMAKE_CURRENT_LIST_DIR}/${name}.in" "${scratch}/${name}" @ONLY)
  file(INSTALL "${scratch}/${name}" DESTINATION "${folder}")
endforeach()

if(EXISTS "$ENV{DESTDIR}${config}")
  message(STATUS "Keeping: $ENV{DESTDIR}${config}")
else()
  file(INSTALL "${CMAKE_CURRENT_LIST_DIR}/node.conf"
    DESTINATION "${CMAKE_INSTALL_FULL_SYSCONFDIR}/prochub")
endif()
