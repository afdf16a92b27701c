// Builds dist/: the modules, the console's page, and the program as a few files in `dist/bundle`,
// each with a V8 code cache. `src/cli/bundle.ts` loads those.
import { existsSync, readFileSync, statSync, utimesSync } from 'node:fs'
import { mkdir, readdir, rename, rm, utimes, writeFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { Script } from 'node:vm'
import { rolldown } from 'rolldown'
import { bundleConsole } from './bundle-console.mjs'
import { writeModules } from './modules.mjs'

const begun = new Date()
writeModules()
const { codeCacheOf } = await import('../../dist/src/cli/bundle.js')
const { packDocuments } =
  await import('../../dist/src/kube/apiserver/openapi/built-in-documents.js')

const dist = fileURLToPath(new URL('../../dist/', import.meta.url))
const folder = `${dist}bundle/`
const entry = `${folder}entry`
const WRITES_IN_FLIGHT = 8
const DAY_MS = 24 * 60 * 60 * 1000

/** Modules locate files through `import.meta.url`, so each keeps the URL of its unbundled file. */
const places = {
  name: 'places',
  transform: {
    filter: { id: /\/dist\/src\/.*\.js$/, code: 'import.meta.url' },
    handler(code, id) {
      const place = JSON.stringify(id.slice(dist.length))
      return code.replaceAll('import.meta.url', `placeOf(${place})`)
    },
  },
}

/** Precomputes the OpenAPI documents of the built-in kinds, so that servers need not. */
const documents = {
  name: 'documents',
  load: {
    filter: { id: /\/packed-documents\.js$/ },
    handler: () => `export const packedDocuments = ${JSON.stringify(packDocuments())}`,
  },
}

/** tsyringe needs `reflect-metadata` to be loaded first, but does not import it. */
const tsyringe = {
  name: 'tsyringe',
  transform: {
    filter: { id: /\/tsyringe\/dist\/cjs\/index\.js$/ },
    handler: (code) => `require('reflect-metadata')\n${code}`,
  },
}

async function bundle() {
  const program = await rolldown({
    input: `${dist}src/cli/run.js`,
    platform: 'node',
    // Native addons, and what only `--rpc-engine grpc-js` loads.
    external: [/^(level|bcrypt|node-unix-socket)$/, /^@grpc\//],
    plugins: [documents, places, tsyringe],
    logLevel: 'silent',
  })
  const name = '[name]-[hash].js'
  const { output } = await program.generate({
    format: 'cjs',
    exports: 'named',
    dynamicImportInCjs: false,
    // V8 keeps each chunk's text in memory, at two bytes a character if one is beyond Latin-1.
    // Names and lines stay, for stack traces.
    comments: { jsdoc: false, annotation: false },
    minify: {
      compress: false,
      mangle: false,
      codegen: { removeWhitespace: false, asciiOnly: true },
    },
    entryFileNames: name,
    chunkFileNames: name,
  })
  return output
}

const GETTER =
  /^Object\.defineProperty\(exports, ("[\w$]+"), \{\s+enumerable: true,\s+get: function\(\) \{\s+return ([\w$]+);\s+\}\s+\}\);$/gm
const CONSTANT =
  /^(?:const|(?:async )?function\*?) ([\w$]+)|^var ([\w$]+) = (?:class\b|.*__exportAll\()/gm

/**
 * Exports constants as plain properties. With rolldown's getters, V8 keeps `exports` as a hash
 * table, so every call into another chunk costs a lookup and a second call, and is never inlined.
 */
function withPlainExports(code) {
  const constants = new Set([...code.matchAll(CONSTANT)].map(([, one, other]) => one ?? other))
  return code.replace(GETTER, (getter, name, local) => {
    return constants.has(local) ? `exports.${JSON.parse(name)} = ${local};` : getter
  })
}

/** Writes one chunk and its code cache. An edit leaves most chunks as they were. */
async function write({ fileName, code }) {
  const filename = folder + fileName
  const cache = codeCacheOf(filename)
  const text = `(function (exports, require, placeOf) {${withPlainExports(code)}\n})`
  if (existsSync(cache) && existsSync(filename) && readFileSync(filename, 'utf8') === text) {
    // `deleteOld` tells the chunks of the previous bundle by their times.
    for (const path of [cache, filename]) utimesSync(path, new Date(), new Date())
    return
  }
  await writeWhole(cache, new Script(text, { filename }).createCachedData())
  await writeWhole(filename, text)
}

/** Writes atomically, so that an interrupted or concurrent build leaves no partial file. */
async function writeWhole(path, content, time) {
  const draft = `${path}.${process.pid}`
  await writeFile(draft, content, { flush: true })
  if (time !== undefined) await utimes(draft, time, time)
  await rename(draft, path)
}

/**
 * Deletes outdated chunks. Running processes load chunks lazily, so those of the previous bundle
 * and of the last 24 hours are kept.
 */
async function deleteOld(kept, now) {
  const last = existsSync(entry) ? statSync(entry).mtimeMs : 0
  for (const name of await readdir(folder)) {
    const { mtimeMs } = statSync(folder + name)
    const isOld = mtimeMs < Math.min(last, now - DAY_MS)
    if (isOld && !kept.has(name.replace(/\.js\..*\.code$/, '.js')))
      await rm(folder + name, { force: true })
  }
}

await mkdir(folder, { recursive: true })
const [files] = await Promise.all([bundle(), bundleConsole()])
// Several at once, because each file waits for a sync.
const unwritten = files.values()
const writeRest = async () => {
  for (const file of unwritten) await write(file)
}
await Promise.all(Array.from({ length: WRITES_IN_FLIGHT }, writeRest))
await deleteOld(new Set(['entry', ...files.map((file) => file.fileName)]), begun.getTime())
// Written last, because it activates the bundle. Its mtime is when the source was read.
await writeWhole(entry, files.find((file) => file.isEntry).fileName, begun)
