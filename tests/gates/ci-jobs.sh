#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The jobs of docs/ci for local nodes run as written in a repository with the
# skeleton.  They install this build's tarball.  What they do as root is only noted.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
need curl git patchelf
need_local_nodes
unset ORDEAL_PROVIDER ORDEAL_OUTPUT MAKEFLAGS MAKELEVEL ISSUES_TOKEN
export CI_PIPELINE_SOURCE=schedule
jobs=$ORDEAL_SRCDIR/docs/ci

check 'the tarball is made' make -s -C "$ORDEAL_BUILDDIR" tarball TARBALL=for-ci-jobs
mv "$ORDEAL_BUILDDIR/for-ci-jobs.tar.gz" "$work/ordeal.tar.gz" || bail_out 'no tarball'
ORDEAL_SHA256=$(sha256sum <"$work/ordeal.tar.gz" | cut -d' ' -f1)
export ORDEAL_TARBALL="file://$work/ordeal.tar.gz" ORDEAL_SHA256
mkdir "$work/bin"
printf '#!/bin/sh\necho "$*" >>as-root\n' | tee "$work/bin/sudo" >"$work/bin/apt-get"
printf '#!/bin/sh\necho "not the ordeal of the tarball"\nexit 1\n' >"$work/bin/ordeal"
chmod +x "$work"/bin/*
PATH=$work/bin:$PATH

# One job runs the suite of pull requests, which ends by itself.  The others run this one, since
# a nightly gate would use its whole budget.
short=$work/short.yaml
echo '{id: short, runs: [{scenario: {id: row, workload: register, window: 3s}}]}' >"$short"

# suites FILE: that of pull requests, then that of the night.
suites() {
    grep -E 'SUITE(:| ?=) ?' "$jobs/$1" | grep -owE 'ci|nightly' | xargs
}

# job FILE SUITE COMMANDS: runs the commands that this script of sed prints.
job() {
    mkdir -p "$work/$1" && cd "$work/$1" && "$ordeal" system new kv >/dev/null || exit 99
    mkdir .ci && cp "$jobs/ordeal-ci.py" .ci && git init -q && git init -q --bare origin &&
        git remote add origin "$PWD/origin" && git add kv &&
        git -c user.name=x -c user.email=x@example.org commit -qm 'Add kv' || exit 99
    {
        sed -nE "s/^( *)(SYSTEM|BUDGET)(: | = )('?[^ ']*'?).*/\\2=\\4/p" "$jobs/$1"
        echo "SUITE=$2"
        sed -nE "$3" "$jobs/$1"
    } >job.sh
    check "$1 runs" env HOME="$PWD" GITHUB_PATH=path GITHUB_STEP_SUMMARY=step.md sh -eux job.sh
    check 'it has saved the findings' git -C origin cat-file -e ordeal-findings:findings
    check 'its gate has passed a row' json_is "$(echo ./*runs/gates/*/gate.json)" \
        'any(row.get("status") == "passed" for row in j["rows"])'
    [ "$2" != "$short" ] || return 0
    check 'its gate has proven a promise' json_is "$(echo ./*runs/gates/*/gate.json)" \
        'any(c["state"] == "proven" for c in j["promises"][0]["cells"].values())'
}
asked_for_the_packages() {
    grep -F "$(grep -o 'bubblewrap[a-z0-9 ]*[a-z0-9]' "$ORDEAL_SRCDIR/packaging/Containerfile")" as-root
}

for file in github.yml gitlab.yml Jenkinsfile; do
    check "$file has a suite for pull requests" [ "$(suites $file)" = 'ci nightly' ]
done
check 'GitHub runs it for them' grep -x '  pull_request:' "$jobs/github.yml"
check 'on a pinned runner' grep -E 'runs-on: ubuntu-[0-9.]+$' "$jobs/github.yml"

# A step's additions to $GITHUB_PATH count from the next step on.
job github.yml ci '/run: \|/,/^      - / s/^ {10}//p
    s/^ *run: ([^|].*)/PATH=$(cat path):$PATH; \1/p'
check "it installs the container image's packages" asked_for_the_packages
check 'the summary is that of the step' grep -q '^## Promises' step.md
job gitlab.yml "$short" '/^  before_script:/,/^  artifacts:/ s/^    - //p'
check "it installs the container image's packages" asked_for_the_packages
check 'JUnit is where the job looks for it' grep -q 'failures="0" errors="0"' runs/gates/*/junit.xml
mkdir -p "$work/Jenkinsfile/runs/gates/old"
job Jenkinsfile "$short" "s/.* sh '([^']*)'.*/\\1/p"
check 'results of earlier builds are gone' test ! -e runs/gates/old
check_status 'another tarball is refused' 1 env ORDEAL_SHA256="$(printf %064d 0)" sh -eu job.sh
check 'nothing is left' nothing_left
done_testing
