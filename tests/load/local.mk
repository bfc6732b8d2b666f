# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/README.md %D%/depot/client.py %D%/depot/system.yaml \
	%D%/segments/store.py %D%/segments/system.yaml %D%/small-fill.yaml \
	%D%/tickets/for-good.yaml %D%/tickets/looked-up.yaml \
	%D%/tickets/store.py %D%/tickets/system.yaml
