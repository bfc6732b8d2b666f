#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Builds the guest image from Debian packages, without root: see vm-images/README.md.
#
#   build-image.sh --init FILE --svc FILE build [PACKAGE...]
#       makes it unless it is there
#   build-image.sh --init FILE --svc FILE path [PACKAGE...]
#       prints where it is, or fails
#
# With names of packages it is the image that has these (with-packages.sh).  The
# option --architecture NAME is that of FILEs and guests, the host's by default.
#
# Happy path: resolve packages with apt, hash all inputs, download, unpack,
# pick the files and modules of the lists, write initrd, root.img (ext4 made by
# debugfs in sorted order, with a fixed clock) and manifest.json into a
# temporary directory, and rename that to its hash.
#
# Failure modes: one line on standard error that begins with "image: " and says
# what to do; nothing half-built is ever under the final name.
set -Eeuo pipefail
trap 'printf "image: build-image.sh failed at line %s\n" "$LINENO" >&2' ERR
export LC_ALL=C
umask 022

here=$(cd "$(dirname "$0")" && pwd)
cache=${ORDEAL_CACHE_DIR:-${XDG_CACHE_HOME:-${HOME:?}/.cache}/ordeal}
images=$cache/images
debs=$cache/debs

# A fixed clock: everything inside is dated to this second.
epoch=1700000000
uuid=6f726465-616c-4000-8000-726f6f740000
lock_wait_s=900

# shellcheck source=vm-images/apt.sh
. "$here/apt.sh"
# shellcheck source=vm-images/with-packages.sh
. "$here/with-packages.sh"

say() {
    printf 'image: %s\n' "$*" >&2
}

die() {
    say "$*"
    exit 1
}

need_tool() {
    local tool package
    for tool in "$@"; do
        package=${tool#*:}
        tool=${tool%%:*}
        PATH=$PATH:/usr/sbin:/sbin command -v "$tool" >/dev/null ||
            die "'$tool' is missing: install the Debian package $package." \
                "'./bootstrap image' and the package ordeal-vm install all such tools"
    done
}

# Lines of a list without comments.
list_read() {
    sed -e 's/#.*//' -e 's/[[:space:]]*$//' -e '/^$/d' \
        -e "s/@architecture@/$architecture/" "$here/$1"
}

recipe_hash() {
    local file
    for file in "$here"/{build-image,apt,with-packages,debian-root}.sh \
        "$here"/{packages,files,modules}.list "$here"/replay-init.sh "$init" "$svc"; do
        sha256sum <"$file" || die "'$file' is not readable"
    done | sha256sum | cut -d' ' -f1
}

# Unpacks all packages into one tree whose /bin, /sbin, /lib lead to /usr.
packages_unpack() {
    local name version sha arch
    mkdir -p "$tree"/usr/{bin,sbin,lib,lib64}
    ln -s usr/bin usr/sbin usr/lib usr/lib64 "$tree"
    while read -r name version sha arch; do
        dpkg-deb --fsys-tarfile "$debs/$sha.deb" |
            tar -x -C "$tree" --keep-directory-symlink --no-same-owner \
                --exclude='./usr/share/*' ||
            die "'$name' $version cannot be unpacked"
    done <<<"$packages"
}

# "libuv.so" -> "libuv.so.1", the name that programs ask for.
library_name() {
    readelf -d "$tree/$libraries/$1".* 2>/dev/null |
        sed -n 's/.*(SONAME).*\[\(.*\)\]/\1/p' | head -n 1
}

# What the programs and libraries in the root need and it does not have.
libraries_missing() {
    local name
    # A file that is no program needs none.
    { find "$root" -type f -exec readelf -d {} + 2>/dev/null || true; } |
        sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p' | sort -u |
        while read -r name; do
            [ -e "$root/$libraries/$name" ] || [ -e "$root/usr/lib64/$name" ] ||
                [ -e "$root/usr/lib/$name" ] || echo "$name"
        done
}

libraries_copy() {
    local name
    for name in "$@"; do
        [ -e "$tree/$libraries/$name" ] ||
            die "no package of packages.list brings the library '$name'"
    done
    (cd "$tree/$libraries" && cp -L "$@" "$root/$libraries/")
}

root_add_files() {
    local entry file names
    mkdir -p "$root/$libraries"
    while read -r entry; do
        case $entry in
        /*)
            # shellcheck disable=SC2206 # a pattern, which fits one file
            file=("$tree"$entry)
            [ -e "${file[0]}" ] || die "no package has '$entry'"
            entry=${file[0]#"$tree"}
            mkdir -p "$root${entry%/*}"
            cp -L "$tree$entry" "$root$entry"
            ;;
        *)
            libraries_copy "$(library_name "$entry")"
            ;;
        esac
    done < <(list_read files.list)
    while names=$(libraries_missing) && [ -n "$names" ]; do
        # shellcheck disable=SC2086 # names have no spaces
        libraries_copy $names
    done
    chmod 644 "$root/$libraries"/*.so.*
}

# The program of another architecture says what it has under QEMU's user mode.
busybox_list() {
    local emulator=()
    if [ "$architecture" != "$host" ]; then
        emulator=("qemu-$(basename "${libraries%%-*}")")
        need_tool "${emulator[0]}:qemu-user"
    fi
    "${emulator[@]}" "$root/usr/bin/busybox" --list-full
}

root_add_busybox_links() {
    local applet applets name
    applets=$(busybox_list) || exit 1
    while read -r applet; do
        name=${applet##*/}
        case $applet in
        */sbin/* | sbin/*) applet=usr/sbin/$name ;;
        *) applet=usr/bin/$name ;;
        esac
        if [ "$name" = init ] || [ -e "$root/usr/bin/$name" ] ||
            [ -e "$root/usr/sbin/$name" ]; then
            continue
        fi
        echo "$root/$applet"
    done <<<"$applets" |
        perl -nle 'symlink "/usr/bin/busybox", $_ or die "$_: $!\n"'
}

root_add_etc() {
    mkdir -p "$root/etc"
    echo 'root:x:0:0:root:/root:/bin/sh' >"$root/etc/passwd"
    echo 'root:x:0:' >"$root/etc/group"
    echo '/bin/sh' >"$root/etc/shells"
    echo '127.0.0.1 localhost' >"$root/etc/hosts"
    # People get line editing; its shell prefers its own applets to the
    # programs of the same name, unless told otherwise.
    cat >"$root/etc/profile" <<'END'
case $- in *i*) ENV=/etc/ashrc exec /usr/bin/busybox ash ;; esac
END
    cat >"$root/etc/ashrc" <<'END'
PS1='\h:\w\$ '
alias svc=/usr/bin/svc ip=/usr/bin/ip
END
    printf 'ID=ordeal\nNAME=Ordeal\n' >"$root/etc/os-release"
    ln -s /proc/mounts "$root/etc/mtab"
}

# The modules of one kind, dependencies first, as paths below /usr/lib/modules.
modules_of() {
    local name
    while read -r name; do
        modprobe -n -a --show-depends -d "$tree" -S "$kernel" "$name" ||
            die "the kernel has no module '$name'"
    done < <(list_read modules.list | sed -n "s/^$1 //p") |
        sed -n 's|^insmod .*/lib/modules/\([^ ]*\).*|\1|p' | awk '!seen[$0]++'
}

# modules_copy DIR OPTION...: those that standard input names, unpacked where
# Debian packs them (13 does): the kernel takes them as they are.
modules_copy() {
    local dir=$1
    shift
    (cd "$tree/usr/lib/modules" && xargs cp "$@" -t "$dir")
    find "$dir" -name '*.ko.xz' -exec xz -d {} +
}

root_add_modules() {
    local dir=$root/usr/lib/modules
    mkdir -p "$dir"
    depmod -b "$tree" "$kernel"
    { modules_of boot && modules_of root; } | sort -u |
        modules_copy "$dir" --parents
    cp "$tree/usr/lib/modules/$kernel"/modules.{order,builtin*} "$dir/$kernel/"
    depmod -b "$root" "$kernel"
    # The guest's modprobe (busybox) reads the text files. Without
    # modules.builtin it fails for a module that is built in, as fuse may be.
    rm -f "$dir/$kernel"/modules.{*.bin,devname,softdep,order,builtin.*}
}

make_root_tree() {
    mkdir -p "$root"/usr/{bin,sbin,lib,lib64} \
        "$root"/{data,dev,proc,root,run,sys,tmp,usr/lib/ordeal,var}
    ln -s usr/bin usr/sbin usr/lib usr/lib64 "$root"
    ln -s /run "$root/var/run"
    ln -s /tmp "$root/var/tmp"
    root_add_files
    # Not busybox: its shell takes its own 'svc' and 'ip' for ours.
    ln -s dash "$root/usr/bin/sh"
    # Where dropbear looks for it.
    ln -s openssh/sftp-server "$root/usr/lib/sftp-server"
    install -m 755 "$init" "$root/usr/sbin/init"
    install -m 755 "$svc" "$root/usr/bin/svc"
    root_add_busybox_links
    root_add_etc
    root_add_modules
}

# initrd_pack DIR FILE
initrd_pack() {
    find "$1" -exec touch -h -d "@$epoch" {} +
    (cd "$1" && find . | sort |
        cpio -o -H newc -R 0:0 --reproducible --quiet) >"$2"
}

make_initrd() {
    local dir=$work/initrd
    mkdir -p "$dir"/{dev,proc,sys,root,modules}
    install -m 755 "$init" "$dir/init"
    modules_of boot | modules_copy "$dir/modules"
    modules_of boot | sed -E 's|.*/|/modules/|; s|\.xz$||' >"$dir/modules/list"
    initrd_pack "$dir" "$out/initrd"
}

# For deterministic runs (harness/replay/README.md). Only x86 has the modules.
make_replay_initrd() {
    local dir=$work/replay-initrd modules
    modules=$(modules_of replay 2>/dev/null) || return 0
    mkdir -p "$dir"/{dev,modules}
    install -m 755 "$root/usr/bin/busybox" "$dir/busybox"
    install -m 755 "$here/replay-init.sh" "$dir/init"
    modules_copy "$dir/modules" <<<"$modules"
    sed -E 's|.*/|/modules/|; s|\.xz$||' <<<"$modules" >"$dir/modules/list"
    initrd_pack "$dir" "$out/replay-initrd"
}

# Little-endian 32 bit number at an offset of a file.
u32_at() {
    od -A n -t u4 -j "$2" -N 4 "$1" | tr -d ' '
}

# The kernel as an ELF file, which QEMU starts by its PVH entry: unpacking it
# here, once, spares each guest under emulation half a second.  A kernel that is
# packed in another way stays as it is, and so do those of other architectures,
# which have not this header ("HdrS").
make_kernel() {
    local packed=$tree/boot/vmlinuz-$kernel setup offset length
    if [ "$(u32_at "$packed" 514)" != "$((0x53726448))" ]; then
        install -m 644 "$packed" "$out/vmlinuz"
        return
    fi
    setup=$(od -A n -t u1 -j 497 -N 1 "$packed" | tr -d ' ')
    offset=$(((setup + 1) * 512 + $(u32_at "$packed" 584)))
    length=$(u32_at "$packed" 588)
    # The last four bytes are the unpacked size.
    head -c "$((offset + length - 4))" "$packed" |
        tail -c "+$((offset + 1))" >"$work/payload"
    if [ "$(u32_at "$work/payload" 0)" = "$((0x184c2102))" ] &&
        lz4 -qdc "$work/payload" >"$out/vmlinuz" &&
        readelf -n "$out/vmlinuz" 2>/dev/null | grep -q Xen; then
        return
    fi
    say "the kernel is not packed with LZ4, it is taken as it is"
    cp "$packed" "$out/vmlinuz"
    chmod 644 "$out/vmlinuz"
}

# debugfs commands that fill the file system, sorted: mke2fs -d would take the
# order of the host's directories.  $work/owners, where it exists, has lines
# "TYPE MODE UID GID PATH" of what is not simply root's.
root_script() {
    [ -e "$work/owners" ] || : >"$work/owners"
    find "$root" -mindepth 1 -printf '%P\t%y\t%l\n' | sort |
        awk -F '\t' -v root="$root" '
            owners {
                split($0, own, " ")
                path = substr($0, length(own[1] own[2] own[3] own[4]) + 5)
                mode[path] = own[2]; uid[path] = own[3]; gid[path] = own[4]
                next
            }
            /"/ { print "a name with a quote: " $1 >"/dev/stderr"; exit 1 }
            $2 == "d" { printf "mkdir \"/%s\"\n", $1 }
            $2 == "f" { printf "write \"%s/%s\" \"/%s\"\n", root, $1, $1 }
            $2 == "l" { printf "symlink \"/%s\" \"%s\"\n", $1, $3 }
            $2 !~ /[dfl]/ { print "of type " $2 ": " $1 >"/dev/stderr"; exit 1 }
            $2 != "l" && $1 in mode && mode[$1] !~ /^(644|755)$/ {
                printf "sif \"/%s\" mode 0%s%04d\n", $1,
                    $2 == "d" ? "4" : "10", mode[$1]
            }
            uid[$1] { printf "sif \"/%s\" uid %d\n", $1, uid[$1] }
            gid[$1] { printf "sif \"/%s\" gid %d\n", $1, gid[$1] }
        ' owners=1 "$work/owners" owners= - || die "the root cannot be written"
}

make_root_image() {
    local image=$out/root.img blocks inodes
    inodes=$(($(find "$root" | wc -l) + 64))
    blocks=$(find "$root" -type f -printf '%s\n' |
        awk '{ n += int(($1 + 4095) / 4096) + 1 } END { print n }')
    blocks=$((blocks + $(find "$root" -type d | wc -l) + inodes / 10 + 256))
    export E2FSPROGS_FAKE_TIME=$epoch
    mke2fs -q -F -t ext4 -b 4096 -I 256 -N "$inodes" -m 0 -L ordeal-root \
        -U "$uuid" -E "hash_seed=$uuid,root_owner=0:0" \
        -O none,extent,filetype,sparse_super,dir_index,large_file \
        "$image" "$blocks" >"$work/mke2fs.log" || die "mke2fs failed"
    # By it Ordeal refuses, before a boot, a program that could not start.
    find "$root" \( -name '*.so' -o -name '*.so.*' \) -printf '%f\n' |
        sort -u >"$out/libraries.txt"
    root_script >"$work/root.script"
    debugfs -w -f "$work/root.script" "$image" 2>"$work/debugfs.log" >/dev/null
    ! grep -v '^debugfs 1' "$work/debugfs.log" >&2 || die "debugfs failed"
    e2fsck -fn "$image" >"$work/e2fsck.log" 2>&1 || {
        cat "$work/e2fsck.log" >&2
        die "root.img is not a sound file system"
    }
    unset E2FSPROGS_FAKE_TIME
    # A deterministic run maps the file as memory, which comes in such units.
    truncate -s %2M "$image"
}

# root_unpack ROOT.IMG DIR: without the owners, which only root could set.
root_unpack() {
    mkdir "$2"
    FAKEROOTDONTTRYCHOWN=1 fakeroot debugfs -R "rdump / \"$2\"" "$1" \
        2>"$work/rdump.log"
    rmdir "$2/lost+found"
}

make_manifest() {
    local name version sha arch comma=''
    printf '{\n "hash": "%s",\n "recipe": "%s",\n "kernel": "%s",\n' \
        "$hash" "$recipe" "$kernel"
    [ -z "$wanted" ] ||
        printf ' "base": "%s",\n "wanted": "%s",\n' "$base" "$wanted"
    printf ' "files": {'
    for name in vmlinuz initrd root.img; do
        sha=$(sha256sum <"$out/$name" | cut -d' ' -f1)
        printf '%s\n  "%s": "%s"' "$comma" "$name" "$sha"
        comma=,
    done
    printf '\n },\n "packages": ['
    comma=''
    while read -r name version sha arch; do
        printf '%s\n  {"name": "%s", "version": "%s", "sha256": "%s"}' \
            "$comma" "$name" "$version" "$sha"
        comma=,
    done <<<"$packages"
    printf '\n ]\n}\n'
}

# Each change of the recipe leaves an image behind: ten stay, and all of the
# last day.  Packages stay three months after their last use.
prune() {
    local old
    find "$images" -mindepth 1 -maxdepth 1 -type d -mtime +0 \
        -name '????????????????????????????????' -printf '%T@ %p\n' |
        sort -rn | tail -n +11 | cut -d' ' -f2- |
        while read -r old; do
            say "removing an image of long ago: $old"
            rm -rf "$old"
        done
    find "$images/by-recipe" -xtype l -delete
    find "$debs" -name '*.deb' -mtime +90 -delete
}

# The link by which 'path' finds the image of this recipe.
publish() {
    mkdir -p "$images/by-recipe"
    ln -s "../$hash" "$work/link"
    # The mv of uutils takes a link to a directory for the directory.
    perl -e 'rename $ARGV[0], $ARGV[1] or die "$ARGV[1]: $!\n"' \
        "$work/link" "$images/by-recipe/$recipe"
    touch "$images/$hash"
}

# The lock, and a place to work that is gone afterwards.
begin() {
    mkdir -p "$images"
    exec 9>"$images/.lock"
    flock -w "$lock_wait_s" 9 || die "another build holds '$images/.lock'"
    # We hold the lock: what others left behind is dead.
    rm -rf "$images"/.build-*
    work=$(mktemp -d "$images/.build-XXXXXX")
    trap 'rm -rf "$work"' EXIT
    trap 'exit 130' INT TERM HUP
}

# is_built: whether $hash is there; says so, and links the recipe to it.
is_built() {
    [ -e "$images/$hash/manifest.json" ] || return 1
    publish
    say "already built: $images/$hash"
}

# What is in $out becomes the image $hash.
finish() {
    make_manifest >"$out/manifest.json"
    sync -f "$out"
    rm -rf "${images:?}/$hash"
    mv -T "$out" "$images/$hash"
    publish
    prune
    say "built in $((SECONDS - begun)) s: $images/$hash"
}

build_base() {
    hash=$(printf '%s\n%s\n' "$recipe" "$packages" | sha256sum | cut -c1-32)
    is_built && return
    tree=$work/tree root=$work/root out=$work/out
    mkdir "$out"
    packages_download
    say "unpacking $(wc -l <<<"$packages") packages"
    packages_unpack
    # Where Debian keeps shared libraries: usr/lib/x86_64-linux-gnu.
    libraries=$(cd "$tree" && echo usr/lib/*-linux-gnu)
    kernel=$(ls "$tree/usr/lib/modules")
    make_root_tree
    say "writing kernel, initrd and root"
    make_kernel
    make_initrd
    make_replay_initrd
    make_root_image
    finish
    rm -rf "$tree" "$root"
}

# build [PACKAGE...]: the base image and, with packages, the one with them.
build() {
    local begun=$SECONDS
    need_tool apt-get:apt apt-cache:apt dpkg-deb:dpkg tar:tar cpio:cpio \
        mke2fs:e2fsprogs debugfs:e2fsprogs e2fsck:e2fsprogs depmod:kmod \
        modprobe:kmod readelf:binutils lz4:lz4 xz:xz-utils flock:util-linux
    [ $# = 0 ] || need_tool fakeroot:fakeroot unshare:util-linux
    host=$(dpkg --print-architecture)
    architecture=${architecture:-$host}
    [ $# = 0 ] || [ "$architecture" = "$host" ] || {
        say "packages for $architecture guests run their scripts when they are" \
            "installed: build this image on a host of that architecture"
        exit 64
    }
    PATH=$PATH:/usr/sbin:/sbin
    begin
    apt_prepare
    if [ -z "$(apt_show dash)" ]; then
        [ ! -e "$images/by-recipe/$(recipe_with "$@")/manifest.json" ] || {
            say "no package lists, the image that is there stays"
            return 0
        }
        die "apt's package lists are missing: run 'apt-get update' as root" \
            "(./bootstrap deps does)"
    fi
    packages=$(base_resolve) || exit 1
    build_base
    [ $# = 0 ] || build_with "$@"
}

init='' svc='' base='' wanted='' architecture=''
while [[ ${1:-} = --* ]] && [ $# -gt 1 ]; do
    case $1 in
    --init) init=$2 ;;
    --svc) svc=$2 ;;
    --architecture) architecture=$2 ;;
    *) die "unknown option '$1'" ;;
    esac
    shift 2
done
if [ ! -r "$init" ] || [ ! -r "$svc" ]; then
    die "--init and --svc must name readable files"
fi
recipe=$(recipe_hash)
verb=${1:-}
[ $# = 0 ] || shift
names_check "$@"
case $verb in
build)
    build "$@"
    ;;
path)
    link=$images/by-recipe/$(recipe_with "$@")
    [ -e "$link/manifest.json" ] ||
        die "not built yet: run 'ordeal image build$(option_with "$@")'"
    # Used: prune() goes by age.
    touch -c "$link/." 2>/dev/null || true
    readlink -f "$link"
    ;;
*)
    die "expected 'build' or 'path'"
    ;;
esac
