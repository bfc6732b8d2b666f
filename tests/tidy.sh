#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Tidiness as a test (TAP): what reviewers should not have to look for.
# Each check is a function that prints what it finds; silence is a pass.
# shellcheck disable=SC2016,SC2046 # awk programs; our file names are words
set -u
top=${ORDEAL_SRCDIR:-$(cd "$(dirname "$0")/.." && pwd)}
cd "$top" || exit 99
count=0 failures=0

# The tree's files: git's when there is git, else all of a source archive.
list_files() {
    if git rev-parse --git-dir >/dev/null 2>&1; then
        git ls-files -co --exclude-standard
    else
        find . -type f -not -path './build/*' -not -path './.git/*' \
            -not -path './runs/*' | sed 's,^\./,,'
    fi | grep -vE '(^|/)(Makefile\.in|aclocal\.m4|configure|config\.h\.in)~?$|^build-aux/|^autom4te' |
        while read -r f; do [ -f "$f" ] && printf '%s\n' "$f"; done
}
all_files=$(list_files)
files() { printf '%s\n' "$all_files"; }
sources() { files | grep -E '\.[ch]$'; }

# point NAME COMMAND...: holds when the command prints nothing.
point() {
    count=$((count + 1))
    name=$1
    shift
    found=$("$@" | head -n 20)
    if [ -z "$found" ]; then
        echo "ok $count - $name"
    else
        failures=$((failures + 1))
        echo "not ok $count - $name"
        printf '%s\n' "$found" | sed 's/^/#   /'
    fi
}

# tool_point TOOL NAME COMMAND...: a point that needs a tool.
tool_point() {
    tool=$1
    shift
    if command -v "$tool" >/dev/null; then
        point "$@"
    else
        count=$((count + 1))
        echo "ok $count - $1 # SKIP no $tool"
    fi
}

licence() {
    files | grep -vE '^(LICENSE|\.gitignore)$|^debian/|\.(json|jsonl|edn|bin|fressian|jepsen|sqlite|png|svg|sum)$|corpus/|/uPlot\.|^tests/released/[^/]*/bundle-' |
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
    sources | xargs grep -nE '\b(system|popen|sprintf|vsprintf|strcpy|strcat|gets|atoi|atol|strtok|usleep|tmpnam|mktemp)\(' |
        grep -vE '^[^:]*:[0-9]*: \*|json_sprintf'
    sources | grep -vE '^(tests|replica|vm-images)/' | xargs grep -nE '\b(sleep|exit)\(' |
        grep -vE ':[0-9]+: *(\*|/\*)|_exit\('
}

unfinished() {
    sources | xargs grep -nE '\b(TODO|FIXME|XXX)\b'
}

# The layers, lowest first; docs/dev/ARCHITECTURE.md draws the same.  A folder
# includes itself and folders of lower lines, never those beside it.
layer_order() {
    cat <<'END'
harness/base
harness/remote harness/fabric harness/platter harness/wallclock artifacts replica
harness/datafs analyzer nemesis/harm
vm-images analyzer/cli
harness/provider
systems kubevirt harness/scenario
workloads nemesis/fault harness/deployment
harness/load nemesis/plan nemesis/node
nemesis/process nemesis/net nemesis/disk nemesis/machine
nemesis
harness/run
harness/gate harness/crash-states
harness/shrink
harness/cli
END
}

layers() {
    {
        layer_order | sed 's/^/layer /'
        sources | grep -v '^tests/' | xargs grep -nE '^#include "(config\.h|.*/)'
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
    # Faults and workloads know neither each other nor the analyzer.
    sources | grep -E '^(nemesis|workloads)/' | xargs grep -nE '#include "(analyzer|artifacts)/'
    sources | grep '^nemesis/' | xargs grep -n '#include "workloads/'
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
    files | grep -vE "^($3|tests/|CHANGELOG)" | xargs grep -lE "$2" | while read -r f; do
        case " $listed " in
        *" $f "*) ;;
        *) echo "$f: names $1, and HACKING.md does not say so" ;;
        esac
    done
}

seams() {
    seam 'a system' 'systems/etcd|%D%/etcd|system_etcd|^## .etcd' systems/etcd/
    seam 'a provider' 'provider_local_ops|%D%/local-node\.h|^## .local`' 'harness/provider/local(-node)?\.[ch]'
}

# Who stands above the providers names none of their tools.
above_providers() {
    sources | grep -E '^(harness/(cli|crash-states|deployment|gate|load|run|scenario|shrink)/|nemesis/|workloads/|systems/|analyzer/|artifacts/)' |
        xargs grep -niE 'libvirt|qemu|bwrap'
}

built() {
    {
        files | grep -E '(local\.mk|Makefile\.am)$' |
            xargs grep -ohE '/[^/ ]+\.c\b' | sed 's/^/rule /'
        sources | grep '\.c$'
    } | awk '$1 == "rule" { built[$2] = 1; next }
             { name = $0; sub(/.*\//, "/", name) }
             !(name in built) { print $0 " is in no local.mk" }'
}

private_names() {
    files | grep -v '^tests/tidy\.sh$' | xargs grep -nIE '/(work|home|tmp/wt)/|deb\.debian\.org|registry\.npmjs'
}

# Pages that others link to, and those that sources and messages name.
pages() {
    files | grep '\.md$' | xargs grep -oE '\]\([^):#]+' |
        grep -v '(https$' | while IFS=: read -r page link; do
        case $page in */*) dir=${page%/*} ;; *) dir=. ;; esac
        [ -e "$dir/${link#??}" ] || echo "$page: no page ${link#??}"
    done
    files | grep -v '^tests/released/' | xargs grep -ohIE '\bdocs/[A-Za-z/-]+\.md' | sort -u |
        while read -r page; do
            [ -e "$page" ] || echo "$page is named somewhere, and is not there"
        done
}

scripts() {
    files | xargs awk 'FNR == 1 && /^#!.*[\/ ](sh|bash)$/ { print FILENAME } { nextfile }' |
        xargs shellcheck -x -e SC2317,SC2016 -f gcc
}

# 'make check' executes them.
not_executable() {
    files | grep '^tests/' |
        xargs awk 'FNR == 1 && /^#!/ { print FILENAME } { nextfile }' |
        while read -r file; do
            [ -x "$file" ] || echo "$file: chmod 755"
        done
}

format() {
    sources | xargs clang-format --dry-run 2>&1 | grep -E 'warning|error' | sort -u
}

# What did not change since the last time is not looked at again.
static_analysis() {
    seen=${ORDEAL_BUILDDIR:-build}/cppcheck
    mkdir -p "$seen" || return
    cppcheck -q -j2 --cppcheck-build-dir="$seen" --std=c11 \
        --enable=warning,portability --inline-suppr \
        --suppress=missingInclude --suppress=missingIncludeSystem \
        --suppress=unknownMacro --suppress=preprocessorErrorDirective \
        --suppress=ctunullpointer --suppress=ctuuninitvar --suppress=ctuArrayIndex \
        --template='{file}:{line}: {id}: {message}' \
        -I. $(sources | grep '\.c$') 2>&1
}

point 'every file says its licence' licence
point 'no line of C is longer than 80 columns' columns
point 'no function is longer than 70 lines' lengths
point 'no banned function is called' banned
point 'unfinished work is called NEEDSWORK' unfinished
point 'no layer includes one above it' layers
point 'no folder has more than 35 .c files' crowded
point 'every source file is built' built
point 'a new part touches few files' seams
point 'nothing above the providers names their tools' above_providers
point 'no path or host of a machine is named' private_names
point 'every page that is named is there' pages
point 'tests can be executed' not_executable
tool_point shellcheck 'scripts pass shellcheck' scripts
tool_point clang-format 'sources are formatted by clang-format' format
tool_point cppcheck 'cppcheck has no complaint' static_analysis
echo "1..$count"
[ "$failures" = 0 ]
