conductor_test(cluster_view SOURCES advice_test.cpp alarms_test.cpp audience_test.cpp catalogue_test.cpp cluster_view_test.cpp harmless_advice_test.cpp lost_head_test.cpp problem_feed_test.cpp
  LINK conductor_cluster_view)
