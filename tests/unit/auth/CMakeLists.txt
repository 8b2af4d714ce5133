conductor_test(auth SOURCES caller_book_test.cpp gate_test.cpp identity_test.cpp policy_test.cpp LINK conductor_http)
