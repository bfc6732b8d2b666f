# SPDX-License-Identifier: Apache-2.0
# What is written for machines has the shape that docs/schemas/ says.
EXTRA_DIST += docs/schemas/analysis.json docs/schemas/gate.json \
	docs/schemas/hunt.json docs/schemas/ledger.json docs/schemas/manifest.json \
	docs/schemas/output.json
