dnl SPDX-License-Identifier: Apache-2.0
AC_PREREQ([2.71])
AC_INIT([ordeal], [0.4.0], [], [ordeal])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_SRCDIR([base/history.h])
AC_CONFIG_HEADERS([config.h])
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects tar-pax no-dist-gzip dist-xz
                  -Wall -Wno-portability])
AM_SILENT_RULES([yes])
AC_USE_SYSTEM_EXTENSIONS
AC_PROG_CC
AC_MSG_CHECKING([whether $CC is GCC 16 or Clang 22, or later])
AC_COMPILE_IFELSE([AC_LANG_SOURCE([[
#if __GNUC__ < 16 && __clang_major__ < 22
#error too old
#endif
]])], [AC_MSG_RESULT([yes])],
  [AC_MSG_RESULT([no])
   AC_MSG_ERROR([Ordeal is written in C23, and needs GCC 16 or later.
  Put it first in PATH, or name it: CC=gcc-16 (docs/INSTALL.md)])])
AM_PROG_AR
AR_FLAGS=cr
AC_SUBST([AR_FLAGS])
AC_PROG_RANLIB
AC_PROG_AWK
PKG_PROG_PKG_CONFIG

dnl ORDEAL_NEED(VARIABLE, PKG-CONFIG SPEC, DEBIAN PACKAGE): collects what is
dnl missing, so that one run names everything, with the package that has it.
ordeal_missing=
AC_DEFUN([ORDEAL_NEED], [
  PKG_CHECK_MODULES([$1], [$2], [],
    [ordeal_missing="$ordeal_missing
    $2: install the Debian package $3"])
])
ORDEAL_NEED([JANSSON], [jansson >= 2.13], [libjansson-dev])
ORDEAL_NEED([ZSTD], [libzstd], [libzstd-dev])
ORDEAL_NEED([ZLIB], [zlib], [zlib1g-dev])
ORDEAL_NEED([CRYPTO], [libcrypto >= 3.0], [libssl-dev])
ORDEAL_NEED([SSL], [libssl >= 3.0], [libssl-dev])
ORDEAL_NEED([CURL], [libcurl >= 7.81], [libcurl4-openssl-dev])
ORDEAL_NEED([NGHTTP2], [libnghttp2 >= 1.43], [libnghttp2-dev])
ORDEAL_NEED([PCRE2], [libpcre2-8 >= 10.36], [libpcre2-dev])
ORDEAL_NEED([SSH2], [libssh2 >= 1.10], [libssh2-1-dev])
ORDEAL_NEED([YAML], [yaml-0.1], [libyaml-dev])
ORDEAL_NEED([UV], [libuv >= 1.43], [libuv1-dev])
ORDEAL_NEED([MHD], [libmicrohttpd >= 0.9.75], [libmicrohttpd-dev])
ORDEAL_NEED([SQLITE], [sqlite3 >= 3.37], [libsqlite3-dev])
ORDEAL_NEED([ARCHIVE], [libarchive >= 3.6], [libarchive-dev])
ORDEAL_NEED([DW], [libdw >= 0.186], [libdw-dev])
ORDEAL_NEED([FUSE], [fuse3 >= 3.10], [libfuse3-dev])

dnl ORDEAL_WANT(VARIABLE, PKG-CONFIG SPEC, DEBIAN PACKAGE, OPTION, PURPOSE): a
dnl library that local nodes do not need.  It is used if it is there, and
dnl --with-OPTION insists on it.  ./bootstrap reads ORDEAL_WITHOUT.
AC_SUBST([ORDEAL_WITHOUT], [])
AC_DEFUN([ORDEAL_WANT], [
  AC_ARG_WITH([$4],
    [AS_HELP_STRING([--with-$4], [$5 (default: if it is installed)])])
  AS_CASE([$with_$4],
    [no], [],
    [yes], [ORDEAL_NEED([$1], [$2], [$3])],
    [PKG_CHECK_MODULES([$1], [$2], [], [with_$4=no])])
  AS_IF([test "x$with_$4" = xno], [ORDEAL_WITHOUT="$ORDEAL_WITHOUT $4"])
  AM_CONDITIONAL([WITH_$1], [test "x$with_$4" != xno])
])
ORDEAL_WANT([LIBVIRT], [libvirt >= 9.0 libvirt-qemu], [libvirt-dev], [libvirt],
  [build the provider of virtual machines])
ORDEAL_WANT([NBDKIT], [nbdkit >= 1.32], [nbdkit-plugin-dev], [nbdkit],
  [build the plugin that serves their disks])
ORDEAL_WANT([NBD], [libnbd >= 1.14], [libnbd-dev], [libnbd],
  [build the tests of that plugin])
AC_MSG_CHECKING([for a static C library])
ordeal_libs="$LIBS"
LIBS="-static -fno-sanitize=all"
AC_LINK_IFELSE([AC_LANG_PROGRAM([], [])], [AC_MSG_RESULT([yes])],
  [AC_MSG_RESULT([no])
   ordeal_missing="$ordeal_missing
    a static C library, for the programs on nodes: install libc6-dev or glibc-static"])
LIBS="$ordeal_libs"
if test -n "$ordeal_missing"; then
  AC_MSG_ERROR([libraries are missing:$ordeal_missing
  (./bootstrap deps installs all of them)])
fi

AC_ARG_ENABLE([werror],
  [AS_HELP_STRING([--enable-werror], [treat warnings as errors])],
  [], [enable_werror=no])
AC_ARG_ENABLE([sanitizers],
  [AS_HELP_STRING([--enable-sanitizers], [build with ASan and UBSan])],
  [], [enable_sanitizers=no])
ORDEAL_CFLAGS="-std=gnu23 -Wall -Wextra -Wshadow \
-Wmissing-prototypes -Wpointer-arith -Wwrite-strings -Wformat=2 -Wvla \
-Wno-unused-parameter -fstack-protector-strong"
dnl An initializer must clear all of a union, as it does with Clang.
AC_CHECK_DECL([__clang__], [],
  [ORDEAL_CFLAGS="$ORDEAL_CFLAGS -fzero-init-padding-bits=all"])
AS_IF([test "x$enable_werror" = xyes],
  [ORDEAL_CFLAGS="$ORDEAL_CFLAGS -Werror"])
PKG_CHECK_EXISTS([jansson >= 2.14], [],
  [ORDEAL_CFLAGS="$ORDEAL_CFLAGS -include base/jansson-2.13.h"])
dnl The nbdkit plugin is loaded by a program that has no sanitizers.
ORDEAL_PLAIN_CFLAGS="$ORDEAL_CFLAGS"
AC_SUBST([ORDEAL_PLAIN_CFLAGS])
AS_IF([test "x$enable_sanitizers" = xyes],
  [ORDEAL_CFLAGS="$ORDEAL_CFLAGS -fsanitize=address,undefined \
-fno-sanitize-recover=all -fno-omit-frame-pointer"])
AC_SUBST([ORDEAL_CFLAGS])
AC_SEARCH_LIBS([pthread_create], [pthread])

AC_CONFIG_FILES([Makefile])
dnl Programs in the build tree find the source by it.  Compiled in, the path would
dnl make two builds of one source differ.
AC_CONFIG_COMMANDS([source-dir],
  [printf %s "$ac_abs_top_srcdir" >source-dir])
AC_OUTPUT
AS_IF([test -n "$ORDEAL_WITHOUT"],
  [AC_MSG_NOTICE([without$ORDEAL_WITHOUT, which local nodes do not need])])
