# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/page.sh %D%/made_up_parts.py %D%/synthetic_runs.py \
	%D%/in_terminal.py %D%/cases.sh %D%/lie-once.py %D%/bare-root.sh \
	%D%/fault-rows.sh %D%/guest.sh %D%/lost-response.sh %D%/power-gate.sh \
	%D%/tap.sh
