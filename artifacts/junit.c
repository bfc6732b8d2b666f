/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "artifacts/junit.h"
#include "base/text/quote.h"

/* More than any report allows, so the limit of the caller's buffer decides. */
#define JUNIT_BYTES_MAX ((size_t)1 << 30)

static void
junit_attribute(struct buf *out, const char *name, const char *value)
{
    if (value == NULL)
        return;
    buf_printf(out, " %s=\"", name);
    text_xml(out, value);
    buf_puts(out, "\"");
}

static void
junit_time(struct buf *out, double seconds)
{
    if (seconds >= 0)
        buf_printf(out, " time=\"%.3f\"", seconds);
}

static void
junit_element(struct buf *out, const char *name, const char *type,
              const char *message, const char *text)
{
    buf_printf(out, "      <%s", name);
    junit_attribute(out, "type", type);
    junit_attribute(out, "message", message);
    if (text == NULL) {
        buf_puts(out, "/>\n");
        return;
    }
    buf_puts(out, ">");
    text_xml(out, text);
    buf_printf(out, "</%s>\n", name);
}

void
junit_add(struct junit *j, const struct junit_case *c)
{
    static const char *const elements[] = {[JUNIT_FAILURE] = "failure",
                                           [JUNIT_ERROR] = "error",
                                           [JUNIT_SKIPPED] = "skipped"};
    struct buf *out = &j->cases;

    out->max = JUNIT_BYTES_MAX;
    j->count++;
    j->by_result[c->result]++;
    buf_puts(out, "    <testcase");
    junit_attribute(out, "classname", c->classname);
    junit_attribute(out, "name", c->name);
    junit_time(out, c->seconds);
    if (c->result == JUNIT_PASSED && c->output == NULL) {
        buf_puts(out, "/>\n");
        return;
    }
    buf_puts(out, ">\n");
    /* GitLab shows the text of a failure or an error, and not its message. */
    if (c->result != JUNIT_PASSED)
        junit_element(out, elements[c->result], c->type, c->message,
                      c->result == JUNIT_SKIPPED ? c->text
                                                 : c->text ?: c->message);
    if (c->output != NULL)
        junit_element(out, "system-out", NULL, NULL, c->output);
    buf_puts(out, "    </testcase>\n");
}

static void
junit_counts(const struct junit *j, struct buf *out)
{
    buf_printf(out,
               " tests=\"%u\" failures=\"%u\" errors=\"%u\" skipped=\"%u\"",
               j->count, j->by_result[JUNIT_FAILURE], j->by_result[JUNIT_ERROR],
               j->by_result[JUNIT_SKIPPED]);
    junit_time(out, j->seconds);
}

static void
junit_properties(const struct junit *j, struct buf *out)
{
    buf_puts(out, "    <properties>\n");
    for (size_t i = 0; i < j->property_count; i++) {
        if (j->properties[i].value == NULL)
            continue;
        buf_puts(out, "      <property");
        junit_attribute(out, "name", j->properties[i].name);
        junit_attribute(out, "value", j->properties[i].value);
        buf_puts(out, "/>\n");
    }
    buf_puts(out, "    </properties>\n");
}

void
junit_finish(struct junit *j, struct buf *out)
{
    buf_puts(out, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n");
    if (!j->is_root) {
        buf_puts(out, "<testsuites name=\"ordeal\"");
        junit_counts(j, out);
        buf_puts(out, ">\n  ");
    }
    buf_puts(out, "<testsuite");
    junit_attribute(out, "name", j->name);
    junit_counts(j, out);
    junit_attribute(out, "timestamp", j->timestamp);
    buf_puts(out, ">\n");
    if (j->property_count > 0)
        junit_properties(j, out);
    buf_puts(out, buf_text(&j->cases));
    buf_puts(out,
             j->is_root ? "</testsuite>\n" : "  </testsuite>\n</testsuites>\n");
    buf_release(&j->cases);
}
