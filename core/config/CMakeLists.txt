conductor_module(config
  SOURCES addresses.cpp derived_limits.cpp dump.cpp environment.cpp file.cpp flags.cpp go_values.cpp help.cpp load.cpp
          options.cpp options_go.cpp options_conductord.cpp process.cpp raw_value.cpp resolved.cpp
          fork_overrides.cpp rollup_config.cpp
          settings.cpp tables.cpp toml.cpp validate.cpp
  LINK conductor_base)
conductor_rarely_run(conductor_config)
