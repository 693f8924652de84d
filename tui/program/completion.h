/*
 * `prochub --complete WORD… BEGUN`: what bash, zsh and fish offer for the word that is being typed
 * (script/install/completion). It prints a line for each word, with a tab before its meaning. The
 * line ":files" asks the shell to offer names of files, too, also behind "--NAME=".
 *
 * Words come from the tables of options and commands. Names of children, nodes and hubs come from
 * the running node: none if it does not answer within a second. Of many children it offers the
 * first 1,000, and more only to show where their ids begin to differ.
 */
#ifndef PH_TUI_PROGRAM_COMPLETION_H
#define PH_TUI_PROGRAM_COMPLETION_H

/* `count` is at least 1. Returns the exit code. */
int ph_completion_main(int count, char **words);

#endif
