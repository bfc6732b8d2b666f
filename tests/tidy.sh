#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Tidiness as a test (TAP): what reviewers should not have to look for.
#   tests/tidy.sh [CHECK...]
# Each check is a function that prints what it finds.  It passes if it prints
# nothing and all of its commands succeed, in every stage of a pipeline.
# ORDEAL_TIDY=quick runs only the checks that need no linter, and 'lint' the others
# except cppcheck, which needs more cores and has its own row in tests/table.
# shellcheck disable=SC2016 # awk programs
[ -n "${BASH_VERSION-}" ] || exec bash "$0" "$@"
set -u -o pipefail
shopt -s inherit_errexit
here=$(cd "$(dirname "$0")" && pwd)
export ORDEAL_SRCDIR=${ORDEAL_SRCDIR:-${here%/*}}
cd "$ORDEAL_SRCDIR" || exit 99
build=${ORDEAL_BUILDDIR:-$PWD/build}
wanted=" $* "
# shellcheck source=tests/lib/tap.sh
ORDEAL_BUILDDIR=$build . tests/lib/tap.sh
trap 'rm -rf "$work"' EXIT

# filter ARG...: grep, for which no match is not a failure.
filter() { grep "$@" || [ $? = 1 ]; }

# search ARG...: the same in the files that standard input names.
search() {
    mapfile -t names
    filter "$@" /dev/null "${names[@]}"
}

# The tree's files: git's when there is git, else all of a source archive.
list_files() {
    if [ -e .git ]; then
        git ls-files -co --exclude-standard
    else
        find . -type f -not -path './build/*' -not -path './runs/*' \
            -not -path '*/__pycache__/*' | sed 's,^\./,,'
    fi | grep -vE '(^|/)(Makefile\.in|aclocal\.m4|configure|config\.h\.in)~?$|^build-aux/|^autom4te' |
        while read -r f; do [ ! -f "$f" ] || printf '%s\n' "$f"; done
}
all_files=$(list_files) || bail_out 'cannot list the files of the tree'
files() { printf '%s\n' "$all_files"; }
sources() { files | grep -E '\.[ch]$'; }

# point NAME CHECK [NEED...]
point() {
    [[ $wanted = '  ' || $wanted = *" $2 "* ]] || return 0
    case ${ORDEAL_TIDY-}:${3-} in quick:?* | lint: | lint:cppcheck) return 0 ;; esac
    have "$1" "${@:3}" || return 0
    # Not in a condition, where 'set -e' would have no effect.
    (set -e && "$2") >"$work/found" 2>&1
    status=$?
    check "$1" silent "$2"
}
silent() {
    [ "$status" = 0 ] || echo "$1 ended with exit status $status"
    head -n 19 "$work/found"
    [ "$status" = 0 ] && [ ! -s "$work/found" ]
}

# tool_point TOOL NAME CHECK: a point that needs a tool.
tool_point() { point "$2" "$3" "$1"; }

licence() {
    files | grep -vE '^(LICENSE|\.gitignore|tests/raft/bug)$|^debian/|\.(json|jsonl|edn|bin|fressian|jepsen|ordeal|sqlite|png|svg|sum|xz)$|corpus/|/uPlot\.|^tests/released/[^/]*/bundle-|^tests/histories/runs/' |
        xargs awk '
            function told() { if (file != "" && !found) print file ": no SPDX line" }
            FNR == 1 { told(); file = FILENAME; found = 0 }
            FNR > 3 { nextfile }
            /SPDX-License-Identifier: Apache-2.0/ { found = 1 }
            END { told() }'
}

columns() {
    sources | xargs awk 'length($0) > 80 {
        print FILENAME ":" FNR ": " length($0) " columns" }'
}

lengths() {
    sources | xargs awk '
        FNR == 1 { open = 0 }
        /^\{/ { open = FNR }
        /^\}/ { if (open && FNR - open > 71)
                    print FILENAME ":" open ": a function of " FNR - open - 1 " lines"
                open = 0 }'
}

banned() {
    sources | search -nE '\b(system|popen|sprintf|vsprintf|strcpy|strcat|gets|atoi|atol|strtok|usleep|tmpnam|mktemp)\(' |
        filter -vE '^[^:]*:[0-9]*: \*|json_sprintf'
    sources | grep -vE '^(tests|replica|vm-images)/' | search -nE '\b(sleep|exit)\(' |
        filter -vE ':[0-9]+: *(\*|/\*)|_exit\('
    sources | grep '^nemesis/' | search -n '\bclock_poll(' | sed 's,$, (use signals_poll),'
}

# The string "# TODO" is a directive of TAP.
unfinished() {
    sources | search -nP '\b((?<!"# )TODO|TODO(?!")|FIXME|XXX)\b'
}

# The layers of the top level, lowest first; docs/dev/ARCHITECTURE.md draws the same.
# A folder includes itself and folders of lower lines, never those beside it.
top_order() {
    cat <<'END'
base
devices remote analyzer replica
vm-images agent artifacts
nodes
systems kubevirt
nemesis workloads deployment
harness
END
}

harness_order() {
    cat <<'END'
harness/scenario harness/load harness/check
harness/trial
harness/run harness/suites/crash-states
harness/suites/ledger
harness/suites/jobs harness/suites/findings
harness/suites/campaign
harness/suites/rows
harness/suites/tracking
harness/suites/gate harness/suites/shrink
harness/suites/pin harness/suites/saved-state
harness/suites/hunt harness/suites/bisect
harness/suites/merge harness/replay
harness/cli
END
}

nemesis_order() {
    cat <<'END'
nemesis/fault
nemesis/plan nemesis/node
nemesis/process nemesis/net nemesis/disk nemesis/machine
nemesis
END
}

# The layers inside the analyzer, whose own folder has the public headers.
analyzer_order() {
    cat <<'END'
analyzer
analyzer/formats
analyzer/calls
analyzer/engines analyzer/formats/ordeal
analyzer/models analyzer/table analyzer/engines/search analyzer/engines/txn
analyzer/engines/exact analyzer/losses
analyzer/explain analyzer/opportunities
analyzer/checkers
analyzer/own analyzer/imports
analyzer/judge
END
}

# The includes of the C files that standard input names: FILE:LINE:#include "PATH".
includes() { search -nE '^#include "(config\.h|.*/)'; }

# The same for the imports of Python files.  A module is the file of that name beside
# the importer, or else each one elsewhere in the product.
imports() {
    python3 -c '
import ast, pathlib, sys
paths = [pathlib.Path(line) for line in sys.stdin.read().splitlines()]
for path in paths:
    print(f"{path}:1:")
    for node in ast.walk(ast.parse(path.read_text(), path)):
        if not isinstance(node, (ast.Import, ast.ImportFrom)):
            continue
        for name in {getattr(node, "module", None) or alias.name for alias in node.names}:
            module = name.replace(".", "/") + ".py"
            if path.parent / module not in paths and name not in sys.stdlib_module_names:
                for other in paths:
                    if other.match(module):
                        print(f"{path}:{node.lineno}:import \"{other}\"")'
}

# upward ORDER: the includes or imports on standard input that break it.
upward() {
    {
        "$1" | sed 's/^/layer /'
        cat
    } | awk '
        function folder(path) {
            while (sub(/\/[^\/]*$/, "", path))
                if (path in rank) return path
        }
        $1 == "layer" { for (i = 2; i <= NF; i++) rank[$i] = NR; next }
        {
            split($0, part, /[:"]/)
            from = folder(part[1])
            to = folder(part[4])
            if (from == "") print part[1] ": its folder is in no layer"
            else if (to != "" && to != from && rank[to] >= rank[from])
                print $0 ": " to " is not below " from
        }' | uniq
}

layers() {
    {
        sources | grep -v '^tests/' | includes
        files | filter '\.py$' | filter -vE '^(tests|docs)/' | imports
    } >"$work/uses"
    upward top_order <"$work/uses"
    for folder in harness nemesis analyzer; do
        filter "^$folder/" "$work/uses" | upward "${folder}_order"
    done
    # Faults and workloads do not know the analyzer.
    sources | filter -E '^(nemesis|workloads)/' | search -nE '#include "(analyzer|artifacts)/'
}

# Diagnoses and reports may also read the analyzer's table, and never open a history.
public_headers() {
    sources | grep -vE '^(analyzer|harness/check|tests)/' | search -nE '#include "analyzer/.*/' |
        filter -vE '^artifacts/.*"analyzer/(table|losses)/'
    sources | filter '^artifacts/' | search -n 'history_reader_open('
}

# Code asks for a property of a system. The exceptions are the default of
# scenarios, and the promises of old histories whose meta states none.
replica_name() {
    sources | grep -vE '^(systems|replica|tests)/|^harness/scenario/scenario\.h$|^analyzer/promises\.c$' |
        search -nE '"replica"|\bsystem_(replica|custom)\b|[=!]= *SCENARIO_SYSTEM_DEFAULT|(strcmp|_is)\(.*SCENARIO_SYSTEM_DEFAULT'
}

# They ask base/faults/fault-traits.h.  Names that are also common words count only
# where a line compares them with a fault's.  A bug's moment may be spelled like a fault.
fault_names() {
    all=$(sed -nE 's/^ *\{"([a-z-]+)",.*/\1/p' base/faults/fault-traits.c)
    compound=$(grep -e - <<<"$all" | paste -sd'|')
    simple=$(grep -ve - <<<"$all" | paste -sd'|')
    prefixes=$(sed -n 's/-.*/-/p' <<<"$all" | sort | uniq -d | paste -sd'|')
    sources | grep -E '^(analyzer|harness/check|harness/suites/ledger|artifacts/diagnosis)/' |
        search -nE -e "\"(([a-z-]+,? )*($compound)(,? [a-z-]*)*|$prefixes|kill|pause|partition)\"" \
            -e "(fault|kind|function|name)\"?\)?, \"($simple)\"" |
        filter -vE '^[^:]*:[0-9]+: *(\*|/\*|\[AT_FAULT_[A-Z_]+\] = )'
}

# They ask analyzer/table/disturbances.h.  The evidence only lists faults and the host's samples.
disturbances() {
    sources | grep -E '^(analyzer|harness/check)/' |
        grep -vE '^analyzer/(table/|checkers/evidence\.c)|^harness/check/history-tool\.c' |
        search -nE -e '\b(t|table)->(faults|remarks?|disturbances?)(_count)?\b|fault_timeline' \
            -e '(FOR_EACH_NOTE |table_last_note)\(.*("(host|exit|no_space|unsupported|dial_failed)"|DOWNSTREAM_(LINK|OBSTACLE))'
}

# They ask artifacts/manifest.h, artifacts/faults.h and base/faults/.  A trigger's "step" is a
# word of scenarios.
bundle_keys() {
    sources | filter -E '^(analyzer|artifacts|base|deployment|harness|nemesis|workloads)/' |
        filter -vE '^(artifacts/(manifest|manifest-load|faults|report|bundle)\.[ch]$|base/faults/)' \
            >"$work/readers"
    search -nE -e '\bjson(_auto)?_t \*+manifest\b' -e '\bjson_[a-z_]+\([^,()]*\bmanifest[,)]' \
        -e '(get|_is|fields_)[a-z_]*\(.*"stage"|"((begun|injected|healed)_ns|last_(calls|messages))"' \
        -e '"(journalled|reinjected|proved_[a-z_]+)"' \
        -e '(strcmp|_is)\(.*"(planned|triggered|injected|proved|self_healed)"' <"$work/readers" |
        filter -vE '^[^:]*:[0-9]+: *(\*|/\*)|"step", "'
    xargs -r awk '
        FNR == 1 || /^\{/ { names = parses = other = 0 }
        /BUNDLE_(MANIFEST|FAULTS)|(manifest\.json|faults\.jsonl)"/ { names = FNR }
        /(json_load[a-z_]*|schema_load[a-z_]*|_load_json|recording_load|getline)\(/ { parses = 1 }
        /manifest_from_|BUNDLE_STATUS/ { other = 1 }
        /^\}/ && names && parses && !other { print FILENAME ":" names ": parses this file itself"; names = 0 }
        ' <"$work/readers"
    files | filter -E '^harness/replay/.*\.py$' | filter -v '/bundles\.py$' |
        search -nE '(loads|read_json)\(.*MANIFEST|faults\.jsonl'
}

# drawn HEADING ORDER
drawn() {
    lines=$(sed -n "/^$1\$/,/^#/p" docs/dev/ARCHITECTURE.md | sed -n '/^```/,/^```/p' |
        sed -e '/^```/d' -e 's/   .*//' -e 's/  / /g' | tac)
    [ "$lines" = "$("$2")" ] || echo "docs/dev/ARCHITECTURE.md draws other layers under '$1'"
}

picture() {
    drawn '# Architecture' top_order
    drawn '### Inside the harness' harness_order
    drawn '### Inside the nemesis' nemesis_order
    drawn '### Inside the analyzer' analyzer_order
}

crowded() {
    sources | sed -n 's,/[^/]*\.c$,,p' | sort | uniq -c |
        awk '$1 > 35 { print $2 ": " $1 " .c files" }'
}

# seam PART PATTERN OWN: the files that name a part, beside its own and tests,
# are those that HACKING.md lists for such a part, four at most.
seam() {
    listed=$(sed -nE "s/^\| $1 \|(.*)\|\$/\1/p" HACKING.md | tr -d '`')
    [ "$(echo "$listed" | wc -w)" -le 4 ] || echo "HACKING.md: $1: more than 4 files"
    [ -n "$listed" ] || echo "HACKING.md: no row for $1"
    files | grep -vE "^($3|tests/|CHANGELOG)" | search -lE "$2" | while read -r f; do
        case " $listed " in
        *" $f "*) ;;
        *) echo "$f: names $1, and HACKING.md does not say so" ;;
        esac
    done
}

seams() {
    seam 'a checker' 'retired[_-]vs[_-]not[_-]found|RETIRED_VS' 'analyzer/checkers/retired-vs-not-found.c|scenarios/'
    seam 'a system' 'systems/etcd|%D%/etcd|system_etcd|^## .etcd' systems/etcd/
    seam 'a provider' 'provider_local_ops|%D%/local-node\.h|^## .local`' 'nodes/local(-node)?\.[ch]'
}

# Who stands above the providers names none of their tools.
above_providers() {
    sources | grep -E '^(harness/(check|cli|load|run|scenario|suites/(campaign|crash-states|gate|rows|shrink|tracking)|trial)/|deployment/|agent/|nemesis/|workloads/|systems/|analyzer/|artifacts/)' |
        search -niE 'libvirt|qemu|bwrap'
}

built() {
    {
        files | grep -E '(local\.mk|Makefile\.am)$' |
            search -ohE '/[^/ ]+\.c\b' | sed 's/^/rule /'
        sources | grep '\.c$'
    } | awk '$1 == "rule" { built[$2] = 1; next }
             { name = $0; sub(/.*\//, "/", name) }
             !(name in built) { print $0 " is in no local.mk" }'
}

registered() {
    sources | grep '^analyzer/' | search -ohP '^const struct checker_ops checker_\K\w+(?=_ops =)' | while read -r name; do
        grep -qF "X($name)" analyzer/checkers/registry.c || echo "X($name) is not in analyzer/checkers/registry.c"
    done
}

private_names() {
    files | grep -v '^tests/tidy\.sh$' | search -nIE '\B/(work|home|tmp/wt)/|deb\.debian\.org|registry\.npmjs'
}

# Pages that others link to, and those that sources and messages name.
pages() {
    files | grep '\.md$' | search -oE '\]\([^):#]+' |
        filter -v '(https$' | while IFS=: read -r page link; do
        case $page in */*) dir=${page%/*} ;; *) dir=. ;; esac
        [ -e "$dir/${link#??}" ] || echo "$page: no page ${link#??}"
    done
    files | grep -v '^tests/released/' | search -ohIE '\b(agent|analyzer|artifacts|deployment|devices|docs|harness|kubevirt|nemesis|nodes|packaging|remote|replica|systems|tests|vm-images)/[A-Za-z/-]+\.md' |
        sort -u |
        while read -r page; do
            [ -e "$page" ] || echo "$page is named somewhere, and is not there"
        done
}

scripts() {
    files | xargs awk 'FNR == 1 && /^#!.*[\/ ](sh|bash)$/ { print FILENAME } { nextfile }' |
        xargs -r shellcheck -x -e SC2317,SC2016 -f gcc
    # A script without "#!" may be sourced, and then shares its variables.
    files | filter -E '\.(ba)?sh$' | filter -v '^tests/released/.*/' | while read -r file; do
        [ "$(head -c 2 "$file")" != '#!' ] || continue
        shell=--shell=sh
        ! grep -q '^# shellcheck.* shell=' "$file" || shell=
        shellcheck -x ${shell:+"$shell"} -e SC2317,SC2016,SC2034,SC2154 -f gcc "$file"
    done
}

# C tests go by the names of their programs.  Other tests are executable.
table() {
    tests/run --list | awk '{ print $3 }' | cat - tests/ci/helpers | filter -v '^#' |
        sort -u >"$work/listed"
    {
        files | sed -nE 's,^tests/(.*/)?((test|fuzz)-[^/]*)\.c$,\2,p'
        files | filter -E '^tests/([^/]*/[^/]*|[^/]*\.sh)$' | filter -vE '^tests/(bench|lib)/' |
            while read -r file; do [ ! -x "$file" ] || echo "$file"; done
    } | sort -u >"$work/tests"
    comm -13 "$work/listed" "$work/tests" | sed 's,$, is in no row of tests/table,'
    comm -23 "$work/listed" "$work/tests" | sed 's,$, is listed but is no test of the tree,'
}

# The map has each folder of the top level and of tests/, and only paths that exist.
# A unit test lies in the folder of its source.
test_map() {
    top_order | xargs -n 1 | while read -r folder; do
        grep -qE "^\|[^|]*\`${folder}[\`/]" tests/README.md || echo "tests/README.md: no row for $folder"
    done
    files | sed -nE 's,^tests/([^/]*)/.*,\1,p' | sort -u | while read -r folder; do
        grep -qE "\`${folder}[\`/]" tests/README.md || echo "tests/README.md does not name $folder"
    done
    files | sed -nE 's,^tests/unit/(.*)/[^/]*$,\1,p' | sort -u | while read -r folder; do
        [ -d "$folder" ] || echo "tests/unit/$folder: the source has no such folder"
    done
    awk -F'|' '/^\|/ { for (i = 2; i <= 3; i++) {
        n = split($i, word, "`"); for (j = 2; j < n; j += 2) print (i == 2 ? "" : "tests/") word[j] } }' tests/README.md |
        while read -r path; do
            [ -e "$path" ] || echo "tests/README.md: there is no $path"
        done
}

# tests/run executes them.
not_executable() {
    files | grep '^tests/' |
        xargs awk 'FNR == 1 && /^#!/ { print FILENAME } { nextfile }' |
        while read -r file; do
            [ -x "$file" ] || echo "$file: chmod 755"
        done
}

# Python files and scripts, except the older ones and the data of releases.
new_python() {
    files | grep -v '^tests/released/.*/' | grep -vxFf tests/older-python |
        xargs awk 'FILENAME ~ /\.py$/ || /^#!.*python/ { print FILENAME } { nextfile }'
}

python_lint() {
    # A new file must not inherit the exemption of a deleted one.
    filter -v '^#' tests/older-python | while read -r file; do
        [ -e "$file" ] || echo "tests/older-python: $file is gone; remove its line"
    done
    new_python | xargs -r /usr/bin/flake8 --isolated --max-line-length=100
}

# A folder at a time, because the programs of different systems share their names.
python_types() {
    new_python | filter -vP '^tests/(?!runner/)' |
        awk '{ folder = $0; sub(/[^\/]*$/, "", folder); files[folder] = files[folder] " " $0 }
            END { for (folder in files) print files[folder] }' |
        xargs -r -L 1 /usr/bin/mypy --config-file= --cache-dir="$build/mypy" \
            --scripts-are-modules --disallow-untyped-defs --follow-imports=silent \
            --disable-error-code=import --no-error-summary
}

# The build tree has a copy of tests/eslint, with the packages of its lock file.
install_eslint() {
    mkdir -p "$build/eslint"
    cp -R --no-preserve=mode "$here/eslint/." "$build/eslint"
    cmp -s "$here/eslint/package-lock.json" "$build/eslint/installed" && return
    npm ci --prefix "$build/eslint" --include=dev --prefer-offline --no-audit --no-fund \
        --no-update-notifier --loglevel=error >/dev/null
    cp "$build/eslint/package-lock.json" "$build/eslint/installed"
}

javascript_lint() {
    install_eslint
    filter -v '^#' tests/older-javascript | while read -r file; do
        [ -e "$file" ] || echo "tests/older-javascript: $file is gone; remove its line"
    done
    files | filter -E '\.[cm]?js$' | filter -v '^tests/released/.*/' |
        filter -vxFf tests/older-javascript |
        xargs -r "$build/eslint/node_modules/.bin/eslint" --config "$build/eslint/eslint.config.mjs"
}

# Only tests/lib/ prints skips, and the check installs nothing that may be missing.
skips() {
    files | grep -E '^tests/.*/' | grep -vE '^tests/(lib/(tap\.sh|host\.(h|py))$|bench/|ci/|runner/)' |
        search -nIw SKIP | filter -v "grep '# SKIP'"
    sed -n 's/^package:\([^ ]*\) .*/\1/p' tests/allowed-skips |
        filter -xFf - build-packages | sed 's/$/ is installed by the check: no skip for it/'
}

format() {
    sources | xargs clang-format --dry-run 2>&1 | filter -E 'warning|error' | sort -u
}

# Debian's cppcheck stops at #embed, and silently skips a function with an [[attribute]].
# So it reads copies with older spellings.  In batches: its own -j leaves cores idle.
static_analysis() {
    mkdir "$work/c11"
    sources | xargs cp --parents --no-preserve=mode -t "$work/c11"
    cd "$work/c11"
    sources | xargs sed -i -E -e 's/^#embed .*/0/' \
        -e 's/\[\[(gnu::)?([a-z_]+(\([^]]*\))?)\]\]/__attribute__((\2))/g'
    sources | grep '\.c$' | xargs -n 10 -P "$(nproc)" cppcheck -q --std=c11 \
        --enable=warning,portability --inline-suppr \
        --suppress=missingInclude --suppress=missingIncludeSystem \
        --include="$here/lib/cppcheck-macros.h" \
        --suppress=ctunullpointer --suppress=ctuuninitvar --suppress=ctuArrayIndex \
        --template='{file}:{line}: {id}: {message}' -I. -UNDEBUG
}

point 'every file says its licence' licence
point 'no line of C is longer than 80 columns' columns
point 'no function is longer than 70 lines' lengths
point 'no banned function is called' banned
point 'unfinished work is called NEEDSWORK' unfinished
point 'no layer includes or imports one above it' layers
point 'the analyzer is used through its public headers' public_headers
point 'no code tests for the name of the replica' replica_name
point 'the analyzer and the ledger name no fault' fault_names
point 'no checker scans faults or notes' disturbances
point 'only their loaders know the keys of manifests and fault records' bundle_keys
point 'the manual draws these layers' picture
point 'no folder has more than 35 .c files' crowded
point 'every source file is built' built
point 'every checker is registered' registered
point 'a new part touches few files' seams
point 'nothing above the providers names their tools' above_providers
point 'no path or host of a machine is named' private_names
point 'every page that is named is there' pages
point 'tests can be executed' not_executable
point 'every test has a row in tests/table' table
point 'the map of the tests is whole' test_map
point 'tests skip only after a probe of the host' skips
tool_point /usr/bin/flake8 'new Python passes flake8' python_lint
tool_point /usr/bin/mypy 'new Python outside tests passes mypy' python_types
tool_point npm 'new JavaScript passes ESLint' javascript_lint
tool_point shellcheck 'scripts pass shellcheck' scripts
tool_point clang-format 'sources are formatted by clang-format' format
tool_point cppcheck 'cppcheck has no complaint' static_analysis
[ $tap_count != 0 ] || bail_out "no such check:$wanted"
done_testing
