/* SPDX-License-Identifier: Apache-2.0 */
/* The program ordeal has its own definition, with the commit (packaging/
 * local.mk). The other programs get this one, so no commit changes them. */
#include "config.h"

#include "base/host/version.h"

const char ordeal_version[] = PACKAGE_VERSION;
