# SPDX-License-Identifier: Apache-2.0
cat >/dev/null
echo '{"verdict":"invalid","witnesses":[{"anomaly":"double charge","text":"order 7 was charged twice"}]}'
exit 1
