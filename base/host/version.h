/* SPDX-License-Identifier: Apache-2.0 */
#ifndef ORDEAL_BASE_HOST_VERSION_H
#define ORDEAL_BASE_HOST_VERSION_H

/* The version with the commit where that is known: "1.2.3+g0123456789ab", and
 * then ".dirty" after an edit. It is for people. Code that compares releases
 * uses PACKAGE_VERSION. */
extern const char ordeal_version[];

#endif
