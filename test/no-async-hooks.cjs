// tap follows every promise with async hooks, only to tell in which subtest an uncaught error arose.
// That costs up to a quarter of a file's CPU time. Without the hooks, such an error ends the file.
const hooks = require('node:async_hooks')

hooks.createHook = () => ({ enable() {}, disable() {} })
// Processes that a test starts must not inherit this file.
process.execArgv = process.execArgv.filter((flag) => !flag.endsWith(__filename))
