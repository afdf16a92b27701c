// `npm run test:file`: lets Node run a TypeScript file from its source, without a build. It suits a
// test that starts no `keelson` process, since that would need the compiled program.
import { readFile } from 'node:fs/promises'
import { register } from 'node:module'
import { isMainThread } from 'node:worker_threads'

// The limit of test/run.mjs. tap's own is 30 seconds.
process.env.TAP_TIMEOUT ??= '900'

// Node 22.18 and later strip types themselves. Older ones load this file again as a hook.
if (isMainThread && !process.features.typescript) {
  process.setSourceMapsEnabled(true)
  register(import.meta.url)
}

export async function load(url, context, nextLoad) {
  if (!url.endsWith('.ts')) return nextLoad(url, context)
  const { transformSync } = await import('rolldown/utils')
  const text = await readFile(new URL(url), 'utf8')
  const { code, map, errors } = transformSync(url, text, { sourcemap: true, tsconfig: false })
  if (errors.length > 0) throw errors[0]
  const data = Buffer.from(JSON.stringify(map)).toString('base64')
  const source = `${code}\n//# sourceMappingURL=data:application/json;base64,${data}`
  return { format: 'module', source, shortCircuit: true }
}
