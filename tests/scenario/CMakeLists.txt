# Text scenarios (README.md): the cluster of tests/sim, driven by a script instead of a seed.
conductor_test(scenario
  SOURCES scenario_test.cpp script.cpp scripted_cluster.cpp
  LINK sim_cluster LABELS sim)
