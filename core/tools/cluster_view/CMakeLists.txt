conductor_module(cluster_view
  SOURCES cluster.cpp diagnosis.cpp status_page.cpp live_page.cpp member_query.cpp survey.cpp certificate_check.cpp
          advice.cpp alarms.cpp attention.cpp causes.cpp disclosure.cpp fitness.cpp kinship.cpp maintenance.cpp problem_feed.cpp alert.cpp progress.cpp lost_head.cpp
          diagnosis_audience.cpp diagnosis_chain.cpp diagnosis_changes.cpp diagnosis_leadership.cpp diagnosis_members.cpp diagnosis_payloads.cpp diagnosis_reserve.cpp history.cpp sentences.cpp status_table.cpp
  LINK conductor_http conductor_peer_status conductor_report)
conductor_rarely_run(conductor_cluster_view)

# The page carries its script, so that it needs one request and one password.
file(READ status_page.js script)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS status_page.js)
file(CONFIGURE OUTPUT status_page_script.inc CONTENT "R\"js(@script@)js\"\n" @ONLY)
target_include_directories(conductor_cluster_view PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
