conductor_module(plugin
  SOURCES common/secrets.cpp common/text.cpp common/timer_thread.cpp
    process/backtrace.cpp process/child.cpp process/crash.cpp process/crash_report.cpp process/descendants.cpp
    process/ordinary_signals.cpp process/process_guard.cpp
    loading/descriptor.cpp loading/library.cpp loading/library_copy.cpp loading/linked_files.cpp loading/note.cpp loading/options.cpp
    loading/registry.cpp loading/secret_values.cpp loading/trust.cpp
    services/json_select.cpp services/rpc_client.cpp services/services.cpp services/stored_blocks.cpp
    kinds/health_check.cpp kinds/instance.cpp kinds/leader_transfer.cpp kinds/network_profile.cpp kinds/observer.cpp
    kinds/sequencer_driver.cpp kinds/worker.cpp
  LINK conductor_base conductor_auth conductor_resources conductor_config conductor_sdk Boost::headers OpenSSL::Crypto Threads::Threads ${CMAKE_DL_LIBS})
# Without this definition Boost.DLL requires Boost.Filesystem.
target_compile_definitions(conductor_plugin PRIVATE BOOST_DLL_USE_STD_FS)

# HTTP for plugins. A separate library, so that code which only inspects plugins does not need Asio.
conductor_module(plugin_http SOURCES services/blocking_http.cpp services/http_target.cpp LINK conductor_base conductor_config conductor_plugin conductor_http conductor_sdk)

# The rights of a plugin that runs outside a daemon.
conductor_module(plugin_rights SOURCES process/account.cpp process/rehearsal.cpp process/withheld_variables.cpp
  LINK conductor_base conductor_config)

# Lookup of network profiles; separate because it needs Asio too.
conductor_module(plugin_networks SOURCES profiles/network_lookup.cpp profiles/profile_plugins.cpp profiles/profile_text.cpp
  LINK conductor_plugin conductor_plugin_rights conductor_asio)

# Both ends of a plugin's own process.
conductor_module(plugin_isolation
  SOURCES isolation/child_main.cpp isolation/init_process.cpp isolation/isolated_library.cpp isolation/messages.cpp
    isolation/private_libraries.cpp isolation/process.cpp isolation/supervisor.cpp isolation/usage.cpp
  LINK conductor_plugin conductor_plugin_http conductor_plugin_rights)

conductor_rarely_run(conductor_plugin_isolation)
conductor_rarely_run(conductor_plugin_networks)
conductor_rarely_run(conductor_plugin_rights)
conductor_rarely_run(conductor_plugin)
conductor_rarely_run(conductor_plugin_http)
