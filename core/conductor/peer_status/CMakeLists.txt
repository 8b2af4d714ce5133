conductor_module(peer_status
  SOURCES chain_verdict.cpp ranking.cpp status_json.cpp table.cpp
  LINK conductor_base)

# The network code is a library of its own, so that readers of the table need no Asio.
conductor_module(peer_poller
  SOURCES address_book.cpp membership_query.cpp poller.cpp
  LINK conductor_peer_status conductor_consensus conductor_http)
