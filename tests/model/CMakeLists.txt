conductor_test(model_control COMPUTES
  SOURCES control_world.cpp fingerprint.cpp control_model_test.cpp
  LINK conductor_control
  LABELS sim)
