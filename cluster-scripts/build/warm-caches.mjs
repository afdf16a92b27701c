// Rewrites the code caches of a bundle, so that they hold the functions that a cluster runs when it
// starts. V8 compiles a function at its first call, which is a quarter of a start.
//
//   warm-caches.mjs ROOT    ROOT is a checkout or the tree of a release
//
// It runs a test cluster for a moment. That process imports this file too, and writes the caches.
import { renameSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import v8 from 'node:v8'

const LIMIT_MS = 120_000
const labels = { app: 'web' }
const DEPLOYMENT = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'web' }] } },
  },
}

async function runCluster(root) {
  setTimeout(() => process.exit(1), LIMIT_MS).unref()
  process.env.NODE_OPTIONS = `--import=${import.meta.url}`
  const { startCluster } = await import(pathToFileURL(`${root}/dist/src/local/testing/index.js`))
  const cluster = await startCluster()
  await cluster.apply(DEPLOYMENT)
  await cluster.stop()
}

async function saveCachesAtExit(main) {
  // V8 would reject a cache that was made after a setting has changed.
  v8.setFlagsFromString = () => {}
  const { codeCacheOf, scripts } = await import(new URL('bundle.js', pathToFileURL(main)))
  process.once('exit', () => {
    for (const [filename, script] of scripts) {
      const draft = `${codeCacheOf(filename)}.${process.pid}`
      writeFileSync(draft, script.createCachedData(), { flush: true })
      renameSync(draft, codeCacheOf(filename))
    }
  })
}

const [, main, root] = process.argv
if (main === fileURLToPath(import.meta.url)) await runCluster(resolve(root))
else await saveCachesAtExit(main)
