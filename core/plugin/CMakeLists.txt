conductor_module(plugin
  SOURCES backtrace.cpp child.cpp crash.cpp crash_report.cpp descendants.cpp descriptor.cpp health_check.cpp instance.cpp json_select.cpp
    leader_transfer.cpp library.cpp library_copy.cpp linked_files.cpp network_profile.cpp note.cpp observer.cpp options.cpp
    ordinary_signals.cpp process_guard.cpp registry.cpp rpc_client.cpp sequencer_driver.cpp services.cpp stored_blocks.cpp text.cpp
    timer_thread.cpp trust.cpp worker.cpp
  LINK conductor_base conductor_resources conductor_config conductor_sdk Boost::headers OpenSSL::Crypto Threads::Threads ${CMAKE_DL_LIBS})
# Without this definition Boost.DLL requires Boost.Filesystem.
target_compile_definitions(conductor_plugin PRIVATE BOOST_DLL_USE_STD_FS)

# HTTP for plugins. A separate library, so that code which only inspects plugins does not need Asio.
conductor_module(plugin_http SOURCES blocking_http.cpp LINK conductor_base conductor_http conductor_sdk)

# The rights of a plugin that runs outside a daemon.
conductor_module(plugin_rights SOURCES account.cpp rehearsal.cpp withheld_variables.cpp LINK conductor_base conductor_config)

# Lookup of network profiles; separate because it needs Asio too.
conductor_module(plugin_networks SOURCES network_lookup.cpp profile_plugins.cpp profile_text.cpp
  LINK conductor_plugin conductor_plugin_rights conductor_asio)

# Both ends of a plugin's own process.
conductor_module(plugin_isolation
  SOURCES isolation/child_main.cpp isolation/init_process.cpp isolation/isolated_library.cpp isolation/messages.cpp
    isolation/process.cpp isolation/supervisor.cpp isolation/usage.cpp
  LINK conductor_plugin conductor_plugin_http conductor_plugin_rights)

conductor_rarely_run(conductor_plugin_isolation)
conductor_rarely_run(conductor_plugin_networks)
conductor_rarely_run(conductor_plugin_rights)
conductor_rarely_run(conductor_plugin)
conductor_rarely_run(conductor_plugin_http)
