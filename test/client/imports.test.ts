import { execFileSync } from 'node:child_process'
import { test } from 'tap'

/** Prints each module that the import of the client loads. */
const PROGRAM = `
import { registerHooks } from 'node:module'
registerHooks({ load: (url, context, next) => (console.log(url), next(url, context)) })
await import('./src/client/index.ts')
`

void test('a program that imports the client loads no server and no other package', async (t) => {
  const args = ['--input-type=module', '--eval', PROGRAM]
  const files = execFileSync(process.execPath, args, { encoding: 'utf8' })
    .split('\n')
    .filter((url) => url.startsWith('file:'))
    .map((url) => url.replace(/.*\/src\//, ''))
  t.ok(files.includes('client/index.ts'))
  const allowed = /^(base|client|os\/real|proto|rpc)\//
  const serving = /\/server|listener\/(?!socket-path)|acceptor|grpc-js|\/plain\/|handler/
  t.strictSame(
    files.filter((file) => !allowed.test(file) || serving.test(file)),
    [],
  )
})
