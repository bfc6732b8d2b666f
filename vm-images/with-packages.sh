# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Part of build-image.sh: the image with Debian packages that a system names.
#
# Its root is Debian's own: the essential packages and the named ones with what
# they depend on, as debian-root.sh installs them; the base image's files fill
# what is missing.  Kernel and initrd are the base image's.  The essential part
# is made once and kept, so that another set of packages takes seconds.

# Not apt itself, which counts as essential, nor usrmerge, which wants perl.
essential_names=('?and(?essential,?not(?exact-name(apt)))' usr-is-merged)

# The file name that apt gives a package in its archives.
archive_name() {
    printf '%s_%s_%s.deb\n' "$1" "${2//:/%3a}" "$3"
}

# Every package under its file name in $work/archives.
archives_fill() {
    local name version sha arch file
    mkdir -p "$work/archives/partial"
    while read -r name version sha arch; do
        file=$work/archives/$(archive_name "$name" "$version" "$arch")
        ln -L "$debs/$sha.deb" "$file" 2>/dev/null ||
            cp -L "$debs/$sha.deb" "$file"
    done <<<"$packages"
}

# Where the installed essential packages are kept: by their versions.
essential_path() {
    local list hash name version
    list=$(apt_closure "${essential_names[@]}" | sort) || exit 1
    hash=$(sha256sum - "$here/debian-root.sh" <<<"$list" | cut -d' ' -f1 |
        sha256sum | cut -c1-32)
    mkdir -p "$cache/debian"
    essential=$cache/debian/$hash.tar
    while IFS='=' read -r name version; do
        find "$work/archives" -name \
            "$(archive_name "$name" "$version" '*')" -printf '%f\n'
    done <<<"$list" >"$essential.list"
}

# namespaced COMMAND...: as root of namespaces, without a network.  The real root
# may do without a user namespace.
namespaced() {
    local map=--map-root-user
    unshare "$map" true 2>/dev/null || map=
    [ -n "$map" ] || [ "$(id -u)" = 0 ] ||
        die "this host allows no user namespaces: build the image as root"
    unshare ${map:+"$map"} --mount --pid --net --fork --kill-child "$@"
}

# Debian's root, and of the base image what is missing there.
make_debian_tree() {
    mkdir "$tree"
    essential_path
    # The packages' scripts see nothing of the user's environment.
    # shellcheck disable=SC2046 # names have no spaces
    namespaced env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin SOURCE_DATE_EPOCH="$epoch" \
        PYTHONDONTWRITEBYTECODE=1 PYTHONHASHSEED=0 ${APT_CONFIG:+"APT_CONFIG=$APT_CONFIG"} \
        fakeroot -- "$here/debian-root.sh" \
        "$tree" "$work/archives" "$essential" \
        $(awk '{ print $1 "=" $2 }' <<<"$packages") \
        >"$work/owners" 2>"$work/install.log" || {
        grep -m 1 -B 5 -A 1 '^dpkg: error' "$work/install.log" >&2 ||
            tail -n 20 "$work/install.log" >&2
        die "the packages cannot be installed"
    }
    root_unpack "$images/$base/root.img" "$root"
    tar -c -C "$root" . | tar -x -C "$tree" --skip-old-files
    # Ours go first: the way in, and the shell of people.
    cp "$root"/etc/{profile,ashrc,shells} "$tree/etc/"
    sed -i '/^root:/s|:[^:]*$|:/bin/sh|' "$tree/etc/passwd"
    mkdir -p "$tree/usr/lib/ordeal"
    # By it the guest's init knows that /etc and /var must be writable.
    tr , '\n' <<<"$wanted" >"$tree/usr/lib/ordeal/packages"
    rm -rf "$root"
    root=$tree
}

names_check() {
    local name
    for name in "$@"; do
        [[ $name =~ ^[a-z0-9][a-z0-9+.-]+$ ]] || {
            say "'$name' is no name of a Debian package"
            exit 64
        }
    done
}

# The option of 'ordeal image' that names them, and a space before it.
option_with() {
    [ $# = 0 ] || (IFS=, && printf ' --packages %s' "$*")
}

# The recipe's hash with these packages, in any order.
recipe_with() {
    if [ $# = 0 ]; then
        printf '%s\n' "$recipe"
    else
        printf '%s\n' "$@" | sort -u | cat - <(echo "$recipe") | sha256sum |
            cut -d' ' -f1
    fi
}

# build_with NAME...: with the base image built, and the lock held.
build_with() {
    local begun=$SECONDS closure
    base=$hash
    wanted=$(printf '%s\n' "$@" | sort -u | paste -sd,)
    recipe=$(recipe_with "$@")
    closure=$(apt_closure "${essential_names[@]}" "$@") || exit 1
    # shellcheck disable=SC2086 # names have no spaces
    packages=$(packages_records $closure) || exit 1
    hash=$(printf '%s\n' "$recipe" "$base" "$packages" | sha256sum |
        cut -c1-32)
    is_built && return
    tree=$work/tree root=$work/root out=$work/out
    mkdir "$out"
    packages_download
    archives_fill
    say "installing $*: $(wc -l <<<"$packages") packages with all they need"
    make_debian_tree
    say "writing the root"
    kernel=$(ls "$root/usr/lib/modules")
    ln "$images/$base"/{vmlinuz,*initrd} "$out/"
    make_root_image
    finish
}
