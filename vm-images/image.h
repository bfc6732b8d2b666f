/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The guest image as the driver sees it: a directory with 'vmlinuz', 'initrd',
 * 'root.img' and 'manifest.json' (vm-images/README.md), made by a recipe that
 * is a script.  Images live below the user's cache directory under the hash of
 * their inputs; each recipe knows its own images, so two versions of this
 * program never use each other's.
 *
 * Threads: safe from any; a build holds a lock against other builds.
 */
#ifndef ORDEAL_VM_IMAGES_IMAGE_H
#define ORDEAL_VM_IMAGES_IMAGE_H

#include <stddef.h>
#include <stdint.h>

#include "base/error.h"

/* Images are of one program's versions: nobody keeps more. */
#define IMAGE_COUNT_MAX 1000

/* More Debian packages than any system names. */
#define IMAGE_PACKAGES_MAX 64

struct image {
    char *dir;      /* absolute */
    char *hash;     /* its name */
    char *kernel;   /* "6.1.0-56-cloud-amd64" */
    char *packages; /* that it was asked for, "a,b"; "" of the base image */
    uint64_t bytes;
    bool current; /* image_path() or image_path_with() answers this one */
};

struct image_list {
    struct image *images; /* sorted by hash */
    size_t count;
};

/* The directory of the recipe's image; the caller frees.  Fails when it was not
 * built yet. */
int image_path(char **ret_dir, struct error *err);

/*
 * The same with Debian packages that a system names: a NULL-terminated list, in
 * any order.  The image then holds Debian's essential packages, these, and what
 * they depend on, installed as apt does it: /usr/bin/etcd is there, and so are
 * users, alternatives and files in /etc.  Without packages (NULL, or none) it
 * is the recipe's image.  A build logs its progress, and takes at most half an
 * hour.
 */
int image_build_with(const char *const packages[], struct error *err);
int image_path_with(const char *const packages[], char **ret_dir,
                    struct error *err);

/*
 * What a run calls: image_path_with(), and where packages were asked for and
 * the image is not there yet, it is built first, which the log says.
 */
int image_provide(const char *const packages[], char **ret_dir,
                  struct error *err);

/* All images in the cache.  None is success. */
int image_list_read(struct image_list *ret, struct error *err);
void image_list_release(struct image_list *list);

#endif
