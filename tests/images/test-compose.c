/* SPDX-License-Identifier: Apache-2.0 */
/* Compose files as people write them, and mutations of one from a fixed seed.
 */
#include "config.h"

#include "base/file.h"
#include "base/json-get.h"
#include "base/rng.h"
#include "base/yaml.h"
#include "systems/compose/compose.h"
#include "systems/program/containers.h"
#include "systems/program/program.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

static struct compose_result result;
static json_t *params;
static struct error err;

static void
put(const char *path, const char *text)
{
    FILE *file = fopen(path, "w");

    CHECK(file != NULL);
    fputs(text, file);
    fclose(file);
}

static int
import_files(const char *second, const char *profile)
{
    const struct compose_options o = {
        .files = (const char *[]){"compose.yaml", second, NULL},
        .profiles = (const char *[]){profile, NULL},
        .output = "."};

    compose_result_release(&result);
    result = (struct compose_result){0};
    json_decref(TAKE(params));
    err = (struct error){0};
    if (compose_import(&o, &result, &err) < 0)
        return -1;
    params = yaml_load_text("result", result.yaml.data, result.yaml.len, &err);
    CHECK_OK(params == NULL ? -1 : 0, &err);
    return 0;
}

/* The result must be a valid system. */
static void
import(const char *text)
{
    CLEANUP(system_free_p) struct system *s = NULL;

    put("compose.yaml", text);
    CHECK_OK(import_files(NULL, NULL), &err);
    json_object_del(params, "name");
    if (json_object_get(params, "protocol") != NULL)
        json_object_set_new(params, "client", json_string(""));
    s = system_new("x", params, &err);
    CHECK_OK(system_check(s, &err), &err);
}

/* 'expected' is JSON with ' for ". */
static void
check_key(const char *role, const char *key, const char *expected)
{
    CLEANUP_FREE char *got =
        json_dumps(json_get_path(params, "roles", role, key),
                   JSON_COMPACT | JSON_ENCODE_ANY | JSON_SORT_KEYS);

    for (size_t i = 0; got != NULL && got[i] != '\0'; i++)
        got[i] = got[i] == '"' ? '\'' : got[i];
    CHECK_STR(got == NULL ? "" : got, expected);
}

static void
check_has(const char *text, const char *part)
{
    CHECK_STR(strstr(text, part) == NULL ? text : part, part);
}

#define NOTED(part) check_has(buf_text(&result.notes), part)

static void
refused(const char *text, const char *message)
{
    put("compose.yaml", text);
    CHECK(import_files(NULL, NULL) < 0);
    check_has(err.text, message);
}

static void
variables(void)
{
    put(".env",
        "\xef\xbb\xbf# c\r\nexport SET = a b # c\r\nEMPTY=\r\nOVER=file\r\n"
        "ONE='$SET\\n'\nTWO=\"$SET\\n\\$x\ny\"\n");
    put("a.env", "F=1\nA=lost\nG=${F}2#3\n");
    setenv("OVER", "shell", 1);
    setenv("MY_TOKEN", "0123456789", 1);
    import("services:\n  a:\n    image: x\n    expose: [1]\n"
           "    env_file: [a.env, {path: absent, required: false}]\n"
           "    environment:\n"
           "      A: $SET,${SET},$$SET,$ 1,${OVER},${UNSET}\n"
           "      B: ${EMPTY:-d},${EMPTY-d},${UNSET-${SET:-e}},${SET:+p},"
           "${EMPTY:+p},${EMPTY+p}\n"
           "      C: ${SET:-${UNSET:?never}} ${UNSET:-{1}}\n"
           "      D: ${MY_TOKEN}\n      E: x$MY_TOKEN\n"
           "      ONE:\n      TWO:\n      UNSET:\n"
           "      N: 1.10\n      O: 007\n      P: true\n");
    check_key("a", "env",
              "{'A':'a b,a b,$SET,$ 1,shell,','B':'d,,a b,p,,p','C':'a b {1}',"
              "'D':{'secret':'MY_TOKEN'},'E':'x${secret:MY_TOKEN}','F':'1','G':"
              "'12#3','MY_TOKEN':{'secret':'MY_TOKEN'},"
              "'N':'1.10','O':'007','ONE':'$SET\\\\n','P':'true',"
              "'TWO':'a b\\n$x\\ny'}");
    NOTED("changed $UNSET: it is not set");
    put(".env", "EMPTY=\nDB_PASSWORD=pass{word}'\n");
    put("a.env", "API_TOKEN=9876543210\n");
    import("services: {a: {image: x, expose: [1], env_file: a.env,\n"
           "               command: ['--password=$DB_PASSWORD']}}");
    check_key("a", "command", "['--password=${secret:DB_PASSWORD}']");
    check_key("a", "env",
              "{'API_TOKEN':{'file':'./a.env','secret':'API_TOKEN'},"
              "'DB_PASSWORD':{'file':'./.env','secret':'DB_PASSWORD'}}");
    CHECK_STR(getenv("DB_PASSWORD"), "pass{word}'");
    refused("services: {a: {image: '${EMPTY:?choose one}'}}",
            "services: a: image: $EMPTY is required: choose one");
    refused("services: {a: {image: '${A'}}", "write $$ for a $");
    put(".env", "A=1\nB=\"open\n");
    refused("services: {a: {image: x}}", ".env:2: a quote is not closed");
    unlink(".env");
}

static const char stack[] =
    "x-a: &a {image: 'db:1', user: a, restart: always}\n"
    "x-b: &b {user: b, working_dir: /b}\n"
    "services:\n"
    "  db_1:\n"
    "    ports: ['127.0.0.1:1:5432', '53/udp', {target: 80}, 7000-7001]\n"
    "    <<: [*a, *b]\n"
    "    healthcheck: {test: [CMD, ready, \"it's\"]}\n"
    "    volumes: [v:/v, /anon, './pg:/var/lib/pg', './a.env:/etc/a:ro,z']\n"
    "  db_2: {<<: *a, image: 'db:2', depends_on: [db_1], volumes: [v:/v]}\n"
    "  main:\n"
    "    image: ${API:-api}\n"
    "    deploy: {replicas: 2, resources: {}}\n"
    "    links: ['db_2:replica']\n"
    "    networks: {front: {aliases: [www]}}\n"
    "    depends_on:\n"
    "      db_1: {condition: service_healthy}\n"
    "      job: {condition: service_completed_successfully}\n"
    "    command: --listen 0.0.0.0:8080\n"
    "    secrets: [key]\n"
    "    tmpfs: /scratch:size=1m\n"
    "  job: {extends: db_2, entrypoint: []}\n"
    "  debug: {image: x, profiles: [tools]}\n"
    "secrets: {key: {file: a.env}}\n";

static void
services(void)
{
    import(stack);
    check_key("db-1", "user", "'a'");
    check_key("db-1", "working_dir", "'/b'");
    check_key("db-1", "ports", "[5432,80,7000,7001]");
    check_key("db-1", "setup",
              "'until in-image 'ready' 'it'\\\\''s'; do sleep 1; done'");
    check_key("db-1", "volumes",
              "['v:/v','/anon','/var/lib/pg','/data/opt/files/1:/etc/a:ro']");
    check_key("db-1", "files", "{'/data/opt/files/1':'./a.env'}");
    check_key("db-2", "image", "'db:2'");
    check_key("db-2", "group", "'db'");
    check_key("db-2", "ports", "[5432,80,7000,7001]");
    check_key("db-2", "after", "");
    check_key("db-2", "aliases", "['db_2','replica']");
    check_key("main-s1", "count", "2");
    check_key("main-s1", "aliases", "['main','www']");
    check_key("main-s1", "after", "['db-1','job','db-2']");
    check_key("main-s1", "ports", "[8080]");
    check_key(
        "main-s1", "volumes",
        "['/tmp/tmpfs-1:/scratch','/data/opt/files/1:/run/secrets/key:ro']");
    check_key("job", "job", "true");
    check_key("job", "entrypoint", "[]");
    check_key("debug", "image", "");
    NOTED("changed restart (db_1, db_2): ");
    NOTED("refused volumes (db_1, db_2, job): 3 containers share 'v'");
    NOTED("dropped ports (db_1): 53/udp");
    NOTED("dropped services (debug): ");
    CHECK_INT(result.refused_count, 1);
}

static void
moved_ports_and_tmpfs(void)
{
    import("services:\n"
           "  a: {image: postgres, command: -p 5433, tmpfs: /var/lib/pg}\n"
           "  b: {image: postgres, command: [-i, --port=5434]}\n"
           "  c: {image: redis, command: --port 0 --tls-port 6380}\n"
           "  d: {image: redis, command: --tls-port 6380, tmpfs: /run}\n"
           "  e: {image: mysql, command: -P 3307}\n");
    check_key("a", "ports", "[5433]");
    check_key("b", "ports", "[5434]");
    check_key("c", "ports", "[6380]");
    check_key("d", "ports", "[6379]");
    check_key("e", "ports", "[3307]");
    NOTED("tmpfs (a): /var/lib/pg seems to hold data");
    CHECK(strstr(buf_text(&result.notes), "tmpfs (d)") == NULL);
}

static void
volumes_with_one_name_are_shared(void)
{
    import("services:\n"
           "  a: {image: redis, volumes: ['x:/data']}\n"
           "  b: {image: redis, volumes: ['y:/data']}\n"
           "volumes: {x: {name: one}, y: {name: one}}\n");
    NOTED("2 containers share 'x'");
}

static void
a_daemon_that_waits_with_a_tool_is_no_job(void)
{
    import("services:\n"
           "  db: {image: redis}\n"
           "  app: {image: x, command: sh -c 'redis-cli -h db; exec app'}\n"
           "  fill: {image: x, command: sh -c 'exec redis-cli -h db'}\n");
    check_key("app", "job", "");
    check_key("fill", "job", "true");
}

static void
several_files(void)
{
    put("base.yaml", "services: {a: {image: x, command: [a, b], expose: [1], "
                     "environment: [A=1, B=1], volumes: [old:/v]}}");
    put("compose.yaml", "include: [base.yaml]\n"
                        "services: {b: {extends: {file: base.yaml, service: a},"
                        " profiles: [p], user: b}}");
    put("more.yaml", "services: {a: {command: [c], expose: [2], "
                     "environment: {B: 2}, volumes: [new:/v/]}}");
    CHECK_OK(import_files("more.yaml", "p"), &err);
    check_key("a", "command", "['c']");
    check_key("a", "ports", "[1,2]");
    check_key("a", "env", "{'A':'1','B':'2'}");
    check_key("a", "volumes", "['new:/v']");
    check_key("b", "command", "['a','b']");
    refused("services: {a: {extends: b}, b: {extends: a}}", "has a cycle");
    refused("include: [compose.yaml]", "has a cycle");
}

static void
refusals(void)
{
    put("compose.yaml", "services: {a: {build: ., image: corp/a, privileged: "
                        "true, \"x\\ny\": 1,"
                        " network_mode: host, volumes: [/proc:/host/proc],"
                        " networks: {n: {ipv4_address: 10.0.0.2}}}}");
    CHECK_OK(import_files(NULL, NULL), &err);
    CHECK_INT(result.refused_count, 4);
    check_key("a", "image", "'./a.tar'");
    NOTED("refused privileged (a): ");
    NOTED("untested x?y (a): ");
    refused("web: {image: x}", "no map 'services'");
    refused("services: {a: {ports: 80}}", "a: 'ports' must be a list");
    refused("services: {a: {image: *none}}", ":1: this alias has no anchor");
    refused("a: &a [1,1,1,1,1,1,1,1,1]\nb: &b [*a,*a,*a,*a,*a,*a,*a,*a,*a]\n"
            "c: &c [*b,*b,*b,*b,*b,*b,*b,*b,*b]\n"
            "d: &d [*c,*c,*c,*c,*c,*c,*c,*c,*c]\ne: [*d,*d,*d,*d,*d,*d]",
            "aliases expand to more than");
}

/* Any text reaches the container's command line unchanged. */
static void
text_stays_text(void)
{
    static const char *const parts[] = {"{",      "}",
                                        "{node}", "$",
                                        "'",      "\"",
                                        "\\",     "\n",
                                        " ",      ": ",
                                        "#",      "\t",
                                        "null",   "1",
                                        "-",      "*a",
                                        "\r",     "a",
                                        "\x1b",   "\xc2\x85",
                                        "~",      "\xf0\x9f\x99\x82"};
    struct rng r;

    rng_init(&r, test_case_seed(1));
    for (unsigned i = 0; i < 40; i++) {
        CLEANUP(buf_release) struct buf text = {.max = 100};
        json_auto_t *words = NULL;
        struct words_place place = {0};
        struct cluster none;

        for (uint64_t n = rng_below(&r, 6); n > 0; n--)
            buf_puts(&text, parts[rng_below(&r, ARRAY_LEN(parts))]);
        setenv("TEXT", buf_text(&text), 1);
        import("services: {a: {image: x, expose: [1], command: ['$TEXT']}}");
        words_place_any(&place, &none);
        words = container_words(json_get_path(params, "roles", "a"), "command",
                                &place, &err);
        CHECK_STR(json_string_value(json_array_get(words, 0)), buf_text(&text));
    }
}

/* Replaces one value of the tree by one of another type. */
static void
mutate(struct rng *r, json_t *tree)
{
    static const char *const others[] = {"null",
                                         "\"\"",
                                         "[]",
                                         "{}",
                                         "[null,[],{},\"\"]",
                                         "\":\"",
                                         "\"/\"",
                                         "{\"\":null}",
                                         "[\":\",\"-\",\"=\"]",
                                         "\"-1\""};
    json_t *other =
        json_loads(others[rng_below(r, ARRAY_LEN(others))], JSON_DECODE_ANY, 0);
    size_t at = rng_below(r, json_object_size(tree) + json_array_size(tree));
    void *iter = json_object_iter(tree);
    json_t *inner;

    for (size_t i = 0; i < at; i++)
        iter = json_object_iter_next(tree, iter);
    inner = iter ? json_object_iter_value(iter) : json_array_get(tree, at);
    if (json_object_size(inner) + json_array_size(inner) > 0 &&
        rng_chance(r, 0.75))
        mutate(r, inner);
    else if (iter != NULL)
        json_object_iter_set(tree, iter, other);
    else
        json_array_set(tree, at, other);
    json_decref(other);
}

/* Each gives a message, or YAML that loads. */
static void
mutations(void)
{
    json_auto_t *seed = NULL;
    uint64_t count = test_trials(64), imported = 0;
    struct rng r;

    rng_init(&r, test_case_seed(2));
    put("compose.yaml", stack);
    seed = yaml_load_foreign("compose.yaml", &err);
    for (uint64_t i = 0; i < count; i++) {
        json_auto_t *tree = json_deep_copy(seed);
        CLEANUP_FREE char *text = NULL;

        mutate(&r, i % 8 == 0 ? tree : json_object_get(tree, "services"));
        text = json_dumps(tree, 0);
        if (i % 2 == 0)
            text[rng_below(&r, strlen(text))] = "${}:-?/ "[rng_below(&r, 8)];
        put("compose.yaml", text);
        imported += import_files(NULL, NULL) == 0;
        CHECK_STR(params != NULL || err.kind == ERROR_CONFIG ? "" : err.text,
                  "");
    }
    CHECK(imported > count * 3 / 20);
}

int
main(void)
{
    char dir[] = "/tmp/ordeal-compose.XXXXXX";

    if (mkdtemp(dir) == NULL || chdir(dir) < 0)
        return 99;
    RUN(variables);
    RUN(services);
    RUN(moved_ports_and_tmpfs);
    RUN(volumes_with_one_name_are_shared);
    RUN(a_daemon_that_waits_with_a_tool_is_no_job);
    RUN(several_files);
    RUN(refusals);
    RUN(text_stays_text);
    RUN(mutations);
    compose_result_release(&result);
    json_decref(params);
    dir_remove(dir, &err);
    return tap_done();
}
