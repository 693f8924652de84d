/*
 * The dialog that asks for consent to a command. It shows what the node says the command would do:
 * how many children on which nodes, what is lost, what becomes of the quorum, and the undo.
 *
 * Enter alone cancels. To interrupt more than PH_QUESTION_MANY children or to end the quorum, the
 * operator has to type the number of children. Only for the UI thread.
 */
#ifndef PH_TUI_CONSOLE_QUESTION_H
#define PH_TUI_CONSOLE_QUESTION_H

#include "tui/console/consent.h"
#include "tui/view/page.h"

enum { PH_QUESTION_MANY = 100 };

struct ph_question {
    struct ph_text command;
    struct ph_deed deed;
    bool consent;        /* the cursor of the dialog is on "run" */
    uint64_t typed;      /* the number that the operator has typed */
    uint64_t children;   /* that are affected, until the node has counted them; 0: not known */
    struct ph_tags seen; /* the instance at the cursor when the key was pressed */
    size_t replaced;     /* affected children whose instance is not the one seen or tagged */
};

enum ph_answer { PH_ANSWER_OPEN, PH_ANSWER_RUN, PH_ANSWER_CANCEL };

/* Makes the instance of that row, which may be NULL, the only one in `seen`. */
void ph_question_see(struct ph_tags *seen, const struct ph_json *row);
/* `seen` is the row at the cursor, or NULL. */
void ph_question_open(struct ph_question *, const char *command, const struct ph_json *seen);
void ph_question_fini(struct ph_question *);

void ph_question_update(struct ph_question *, const struct ph_model *, struct ph_wants *);
enum ph_answer ph_question_key(struct ph_question *, const struct ph_model *, int key);
void ph_question_draw(const struct ph_question *, const struct ph_model *, struct ph_grid *);

#endif
