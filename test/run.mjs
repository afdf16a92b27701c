// Runs tests without building first. The runner is in test/runner/, and `--help` prints its usage.
await import('../dist/test/runner/main.js')
