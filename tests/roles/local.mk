# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/client.py %D%/server.py %D%/system.yaml
