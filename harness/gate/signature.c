/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/analyzer.h"
#include "harness/gate/signature.h"

json_t *
signature_findings(const json_t *manifest)
{
    return analyzer_bundle_findings(NULL, manifest);
}
