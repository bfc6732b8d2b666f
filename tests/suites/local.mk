# SPDX-License-Identifier: Apache-2.0
# The real command line on a simulated runner.
check_PROGRAMS += ordeal-sim
ordeal_sim_SOURCES = %D%/sim-host.c %D%/sim-runner.c %D%/sim-states.c \
	%D%/sim-trial.c %D%/sim-trial.h %D%/world.c %D%/world.h
ordeal_sim_CPPFLAGS = $(ordeal_CPPFLAGS)
ordeal_sim_LDADD = $(ordeal_OBJECTS) $(ordeal_LDADD)
ordeal_sim_DEPENDENCIES = $(ordeal_OBJECTS) $(ordeal_DEPENDENCIES)
ordeal_sim_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=main,--wrap=clock_wall_ns,--wrap=rng_fresh_seed \
	-Wl,--wrap=default_seed,--wrap=readiness_quick,--wrap=plan_check_provider \
	-Wl,--wrap=write,--wrap=fsync,--wrap=fdatasync,--wrap=rename
check_PROGRAMS += test-months
test_months_SOURCES = %D%/test-months.c
test_months_LDADD = $(ordeal_LDADD)
EXTRA_DIST += %D%/README.md %D%/record.py %D%/simulated.py %D%/kv/system.yaml %D%/kv/server
