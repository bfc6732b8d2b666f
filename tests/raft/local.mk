# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/README.md %D%/aimed.sh %D%/bug %D%/client.py %D%/scenarios %D%/server.py \
	%D%/parts.sh %D%/system.yaml
