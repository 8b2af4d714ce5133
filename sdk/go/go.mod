// The path names no real host, so a plugin's go.mod says with "replace" where the module is.
module conductord.invalid/conductor

go 1.27
