# All that `cmake --install` puts under a prefix (docs/install.md).
set(PH_UNIT_DIR lib/systemd/system CACHE STRING "Where the systemd unit is installed")
set(PH_ZSH_DIR ${CMAKE_INSTALL_DATADIR}/zsh/site-functions CACHE STRING "Where zsh finds completions")

install(TARGETS prochub prochub-keeper) # the one looks for the other beside itself

# The library.
include(CMakePackageConfigHelpers)
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/prochub)
write_basic_package_version_file(prochub-config-version.cmake COMPATIBILITY SameMajorVersion)
install(TARGETS libprochub EXPORT prochub-config)
install(EXPORT prochub-config NAMESPACE prochub:: FILE prochub-targets.cmake DESTINATION ${package})
file(CONFIGURE OUTPUT prochub-config.cmake @ONLY
  CONTENT "include(\"\${CMAKE_CURRENT_LIST_DIR}/prochub-targets.cmake\")\n")
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/prochub-config.cmake
  ${CMAKE_CURRENT_BINARY_DIR}/prochub-config-version.cmake DESTINATION ${package})
install(FILES ${PROJECT_BINARY_DIR}/include/prochub.h TYPE INCLUDE)

# Unit, pkg-config file and configuration.
set(scratch ${CMAKE_CURRENT_BINARY_DIR})
foreach(name CMAKE_INSTALL_BINDIR CMAKE_INSTALL_LIBDIR CMAKE_INSTALL_INCLUDEDIR
    CMAKE_INSTALL_SYSCONFDIR PH_UNIT_DIR PROJECT_VERSION scratch)
  install(CODE "set(${name} [[${${name}}]])")
endforeach()
install(SCRIPT with_prefix.cmake)

# The man pages, from the tables of the program and the pages of docs/.
file(GLOB docs ${PROJECT_SOURCE_DIR}/docs/*.md ${PROJECT_SOURCE_DIR}/docs/examples/*.c)
add_custom_command(OUTPUT tables.tsv COMMAND prochub --tables > tables.tsv DEPENDS prochub)
set(pages prochub.1 prochub-keeper.1 prochub-module.3 prochub-config.5 prochub-commands.7)
foreach(page ${pages})
  add_custom_command(OUTPUT ${page} VERBATIM
    COMMAND awk -v root=${PROJECT_SOURCE_DIR} -v page=${page} -v version=${PROJECT_VERSION}
      -f ${CMAKE_CURRENT_SOURCE_DIR}/man/roff.awk ${CMAKE_CURRENT_SOURCE_DIR}/man/${page}.md > ${page}
    DEPENDS man/roff.awk man/${page}.md ${CMAKE_CURRENT_BINARY_DIR}/tables.tsv ${docs})
  string(REGEX MATCH ".$" section ${page})
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${page} DESTINATION ${CMAKE_INSTALL_MANDIR}/man${section})
endforeach()
add_custom_target(man ALL DEPENDS ${pages})

install(FILES completion/prochub.bash RENAME prochub
  DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
install(FILES completion/prochub.zsh RENAME _prochub DESTINATION ${PH_ZSH_DIR})
install(FILES completion/prochub.fish DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d)

install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs/ TYPE DOC USE_SOURCE_PERMISSIONS
  PATTERN __pycache__ EXCLUDE)
