// Puts the program into few files, in `dist/bundle`, with V8's code for each beside it: see
// `src/cli/bundle.ts`, which loads them.
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rename, rm, stat, utimes, writeFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { Script } from 'node:vm'
import { rolldown } from 'rolldown'
import { packDocuments } from '../dist/src/kube/apiserver/openapi/built-in-documents.js'

const dist = fileURLToPath(new URL('../dist/', import.meta.url))
const folder = `${dist}bundle/`
const entry = `${folder}entry`
const DAY_MS = 24 * 60 * 60 * 1000

/** Modules find files by where they lie themselves: they are told where they lay. */
const places = {
  name: 'places',
  load: {
    filter: { id: /\/dist\/src\/.*\.js$/ },
    async handler(id) {
      const place = JSON.stringify(id.slice(dist.length))
      return (await readFile(id, 'utf8')).replaceAll('import.meta.url', `placeOf(${place})`)
    },
  },
}

/** What the API says of its own kinds is made here, and not by every server. */
const documents = {
  name: 'documents',
  load: {
    filter: { id: /\/packed-documents\.js$/ },
    handler: () => `export const packedDocuments = ${JSON.stringify(packDocuments())}`,
  },
}

/** Wants `reflect-metadata` to have run, and leaves it to its users to import that first. */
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
    // Machine code, and what only `--rpc-engine grpc-js` loads.
    external: [/^(classic-level|bcrypt|node-unix-socket)$/, /^@grpc\//],
    plugins: [documents, places, tsyringe],
    logLevel: 'silent',
  })
  const name = '[name]-[hash].js'
  const { output } = await program.generate({
    format: 'cjs',
    exports: 'named',
    dynamicImportInCjs: false,
    entryFileNames: name,
    chunkFileNames: name,
  })
  return output
}

/** V8's code for the file lies beside it. */
async function write({ fileName, code }) {
  const filename = folder + fileName
  const text = `(function (exports, require, placeOf) {${code}\n})`
  await writeWhole(`${filename}.code`, new Script(text, { filename }).createCachedData())
  await writeWhole(filename, text)
}

/** A build that is cut off, or another beside it, leaves no half of a file under its name. */
async function writeWhole(path, content, time) {
  const draft = `${path}.${process.pid}`
  await writeFile(draft, content, { flush: true })
  if (time !== undefined) await utimes(draft, time, time)
  await rename(draft, path)
}

/**
 * Who runs from an earlier bundle still finds its files, which have names of their own: those of the
 * last one, and all of a day.
 */
async function forgetOld(kept, now) {
  const last = existsSync(entry) ? (await stat(entry)).mtimeMs : 0
  for (const name of await readdir(folder)) {
    const { mtimeMs } = await stat(folder + name)
    const isOld = mtimeMs < Math.min(last, now - DAY_MS)
    if (isOld && !kept.has(name.replace(/\.code$/, ''))) await rm(folder + name, { force: true })
  }
}

const begun = new Date()
await mkdir(folder, { recursive: true })
const files = await bundle()
for (const file of files) await write(file)
await forgetOld(new Set(['entry', ...files.map((file) => file.fileName)]), begun.getTime())
// The last, since it makes the bundle known; it is as old as the modules that were read.
await writeWhole(entry, files.find((file) => file.isEntry).fileName, begun)
