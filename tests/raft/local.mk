# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/README.md %D%/bug %D%/client.py %D%/scenarios \
	%D%/server.py %D%/system.yaml
