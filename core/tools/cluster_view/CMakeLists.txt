conductor_module(cluster_view
  SOURCES cluster.cpp diagnosis.cpp status_page.cpp live_page.cpp member_query.cpp survey.cpp certificate_check.cpp
          advice.cpp causes.cpp disclosure.cpp fitness.cpp kinship.cpp problem_feed.cpp told_problem.cpp progress.cpp lost_head.cpp
          diagnosis_chain.cpp diagnosis_changes.cpp diagnosis_leadership.cpp diagnosis_members.cpp diagnosis_payloads.cpp diagnosis_reserve.cpp history.cpp status_table.cpp
  LINK conductor_http conductor_peer_status conductor_report)
conductor_rarely_run(conductor_cluster_view)
