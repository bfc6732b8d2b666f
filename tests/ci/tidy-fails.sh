#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# tests/tidy.sh on a small tree without git: failing tools, new Python and new JavaScript.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"

tidy=$ORDEAL_SRCDIR/tests/tidy.sh
mkdir -p "$work/bin" "$work/tree/tests/lib" "$work/tree/tests/released/0"
cd "$work/tree" || exit 99
cp "$ORDEAL_SRCDIR/tests/lib/tap.sh" "$ORDEAL_SRCDIR/tests/lib/probe" tests/lib
export ORDEAL_SRCDIR="$PWD" ORDEAL_BUILDDIR="$work/build" PATH="$work/bin:$PATH"
echo 'int x;' >a.c

# finds PATTERN CHECK: this check fails and prints the pattern.
finds() {
    ! "$tidy" "$2" >"$work/found" && grep -- "$1" "$work/found"
}

# with_broken PROGRAM SCRIPT COMMAND...: runs the command with a fake program.
with_broken() {
    printf '#!/bin/sh\n%s\n' "$2" >"$work/bin/$1"
    chmod +x "$work/bin/$1"
    shift 2
    "$@"
    status=$?
    rm "$work/bin/"*
    return "$status"
}

check 'a search without a match passes' "$tidy" unfinished columns crowded
echo '/* FIXME */' >b.c
check 'a search with a match fails' finds '^#   b.c:1:' unfinished
rm b.c
check 'a tool that dies with only stderr fails' \
    with_broken awk 'echo "out of memory" >&2; exit 2' finds 'out of memory' columns
check 'a silent failure in the middle of a pipeline fails' \
    with_broken sort 'cat >/dev/null; exit 2' finds 'exit status 2' crowded
check 'an error of grep is not taken for no match' \
    with_broken grep '[ "$1" != -nP ] || exit 2; exec /bin/grep "$@"' \
    finds 'exit status' unfinished
check 'an unknown check fails' finds 'no such check' no_such_check

check 'the quick check runs the checks without a linter, and lint the others' \
    sh -c 'ORDEAL_TIDY=quick "$1" columns format | grep -c "^ok" | grep -x 1 &&
        ORDEAL_TIDY=lint "$1" columns format | grep "^ok 1 .*clang-format"' sh "$tidy"

if have 'ESLint' npm; then
    echo old.js >tests/older-javascript
    echo 'undeclared();' >old.js
    echo 'document.title = `${window.opener?.name ?? 1_000}`;' >new.js
    echo 'require(process.argv[2]);' >tests/server.js
    check 'older JavaScript is exempt, and correct new JavaScript passes' "$tidy" javascript_lint
    cp old.js new.js
    check 'an undeclared name in new JavaScript fails' finds "1:1 .*'undeclared'.*no-undef" javascript_lint
    mv tests/server.js new.js
    check 'so does a name of Node.js in a page' finds "'process'.*no-undef" javascript_lint
    rm old.js new.js
    check 'an exemption of deleted JavaScript fails' finds 'old.js is gone' javascript_lint
fi

# with_file FILE TEXT COMMAND...: runs the command with one more file in the tree.
with_file() (
    file=$1
    mkdir -p "${file%/*}"
    printf '%s\n' "$2" >"$file"
    shift 2
    trap 'rm "$file"' EXIT
    "$@"
)

# with_page SCRIPT COMMAND...: the same with ARCHITECTURE.md, edited by sed.
with_page() {
    page=$(sed "$1" "${tidy%/tests/*}/docs/dev/ARCHITECTURE.md")
    shift
    with_file docs/dev/ARCHITECTURE.md "$page" "$@"
}

check 'an include of a lower layer passes' \
    with_file analyzer/models/m.c '#include "analyzer/calls/calls.h"' \
    "$tidy" layers public_headers replica_name
check 'a cycle in the analyzer fails' \
    with_file analyzer/calls/c.c '#include "analyzer/models/registry.h"' \
    finds 'analyzer/models is not below analyzer/calls' layers
check 'artifacts in the analyzer fail' \
    with_file analyzer/judge/j.c '#include "artifacts/bundle.h"' \
    finds 'artifacts is not below analyzer' layers
check 'a checker without its registration fails' with_file analyzer/checkers/registry.c 'X(other)' \
    with_file analyzer/checkers/new.c 'const struct checker_ops checker_new_ops = {' finds 'new. is not in' registered
check 'a private header of the analyzer fails' \
    with_file harness/run/r.c '#include "analyzer/table/table.h"' finds 'r.c:1:' public_headers
check 'a report that opens the history fails' \
    with_file artifacts/page/p.c 'history_reader_open(path, err);' finds 'p.c:1:' public_headers
for code in 'strcmp(name, "replica")' 's == &system_replica' 'strcmp(name, SCENARIO_SYSTEM_DEFAULT)'; do
    check "$code fails" with_file harness/suites/gate/g.c "$code" finds 'g.c:1:' replica_name
done
for code in 'json_get_text(p->manifest, "seed")' 'const json_t *manifest' \
    'json_get_int(f, "injected_ns")' 'strcmp(name, "proved") == 0' 'step(n, "journalled")'; do
    check "$code fails" with_file harness/run/r.c "$code" finds 'r.c:1:' bundle_keys
done
check 'a second parser of manifests fails' with_file harness/run/r.c '{
    m = json_load_file(path(BUNDLE_MANIFEST), 0, NULL);
}' finds 'r.c:2: parses' bundle_keys
check 'so does one in Python' with_file harness/replay/r.py 'json.loads(files[bundles.MANIFEST])' \
    finds 'r.py:1:' bundle_keys
check 'the loader may know the keys' \
    with_file artifacts/faults.c 'json_get_int(f, "injected_ns")' "$tidy" bundle_keys
check 'an import of a lower layer passes' with_file base/low.py '' \
    with_file harness/cli/high.py 'import os, low' "$tidy" layers
for code in 'import os, high' 'from high import name' 'import harness.cli.high'; do
    check "$code fails in a lower layer" with_file harness/cli/high.py '' \
        with_file base/low.py "$code" finds 'harness is not below base' layers
done
check 'Python outside the layers fails' with_file new/n.py '' finds 'n.py: .* in no layer' layers
check 'the page as it is passes' with_page '' "$tidy" picture
check 'a missing layer of the analyzer on the page fails' \
    with_page '/^analyzer\/own /d' finds 'Inside the analyzer' picture

# with_map SCRIPT PATTERN: the map of tests, edited by sed, fails.
with_map() {
    with_file tests/README.md "$(sed "$1" "${tidy%/*}/README.md")" finds "$2" test_map
}
check 'a layer without tests fails' with_map '/^| `base`/d' 'no row for base'
check 'a folder of tests that the map lacks fails' with_map 's/`lib`//' 'does not name lib'
check 'a path that is gone fails' with_map 's/`commands`/`gone`/' 'there is no tests/gone'

# with_overrun FILE: a copy of that source, with the real headers, passes until an overrun is added.
with_overrun() (
    export ORDEAL_SRCDIR="$work/planted"
    mkdir "$ORDEAL_SRCDIR" && cp -R tests "$ORDEAL_SRCDIR" && cd "${tidy%/tests/*}" || exit
    find base analyzer -name '*.h' -exec cp --parents --no-preserve=mode -t "$ORDEAL_SRCDIR" "$1" {} +
    "$tidy" static_analysis || exit
    echo 'int planted(void) { int a[2] = {0}; return a[2]; }' >>"$ORDEAL_SRCDIR/$1"
    finds "$1:[0-9]*: arrayIndexOutOfBounds" static_analysis
)

if have 'cppcheck and ShellCheck' cppcheck shellcheck; then
    loop='void f(json_t *all) { json_t *one; size_t i; int a[2];
        json_array_foreach (all, i, one) if (g(one)) a[2] = 0; }'
    check "an overrun in one of jansson's loops fails" \
        with_file base/b.c "$loop" finds 'b.c:2: arrayIndexOutOfBounds' static_analysis
    check 'so does one that is planted in a file of the product, after an #embed' with_overrun analyzer/explain/html.c
    check 'and a null pointer in C23' with_file base/b.c \
        '[[nodiscard]] int f(void) { constexpr int n = 1; int *p = nullptr; return *p + n; }' \
        finds 'b.c:1: nullPointer' static_analysis
    check 'a file that cppcheck cannot parse fails' \
        with_file base/b.c 'void f(void) { EACH (a, b) h(); }' finds 'b.c:1:' static_analysis
    check 'a script without #! is checked' with_file base/s.sh 'rm $1' finds 's.sh:1:.*SC2086' scripts
fi

need /usr/bin/flake8 /usr/bin/mypy
unused='import os'
mistyped='number: int = "text"'
echo old.py >tests/older-python
printf '%s\n' "$unused" "$mistyped" | tee old.py >tests/released/0/client.py
echo "$mistyped" >tests/new.py
printf 'import old\n\nprint(old.number)\n' >new.py
check 'older files, releases and the types of tests are exempt' \
    "$tidy" python_lint python_types
echo "$unused" >tests/new.py
check 'a lint error in a new test fails' finds 'tests/new.py:1:1: F401' python_lint
printf '%s\n' '#!/usr/bin/env python3' "$unused" "$mistyped" >script
check 'a lint error in a new script fails' finds 'script:2:1: F401' python_lint
check 'a type error in a new script fails' finds 'script:3: error: Incompatible' python_types
printf 'def untyped(x):\n    return x\n' >new.py
check 'a function without annotations fails' finds 'new.py:1: .*no-untyped-def' python_types
rm old.py
check 'an exemption of a deleted file fails' finds 'old.py is gone' python_lint
done_testing
