// `npm run test:file`: Node runs a TypeScript file from its source, without a build. That suits a
// test that starts no `keelson` process, since that would need the compiled program.

// The limit of test/run.mjs. tap's own is 30 seconds.
process.env.TAP_TIMEOUT ??= '900'
