# SPDX-License-Identifier: Apache-2.0
echo 'FAILED tests/test_api.py::test_v2_transfer - assert 3 == 4'
exit 1
