// The Node of a release from an archive of the Node.js project, which the user supplies.
import { createHash } from 'node:crypto'
import { cpSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { run } from './programs.mjs'

const PROGRAM = /^(node-v((\d+)\.\d+\.\d+)-linux-(x64|arm64))\/bin\/node$/m

/** Reads what an archive holds, or throws if a release cannot use it. */
export function readOfficialNode(given) {
  const archive = resolve(given)
  const files = filesIn(archive)
  const [, folder, version, major, arch] = PROGRAM.exec(files.join('\n')) ?? []
  if (folder === undefined || !files.includes(`${folder}/LICENSE`)) {
    throw new Error(`${given} is not an archive such as node-v26.15.1-linux-x64.tar.xz`)
  }
  if (Number(major) < 26) {
    throw new Error(`${given} has Node ${version}, but Keelson needs 26 or newer`)
  }
  return { archive, folder, version, arch }
}

function filesIn(archive) {
  try {
    return run('.', 'tar', '--force-local', '-tf', archive).split('\n')
  } catch (cause) {
    throw new Error(`tar cannot read ${archive}`, { cause })
  }
}

/** Copies `bin/node` to `dir`, and returns its components. It needs `NODE_LIBRARIES`. */
export function copyOfficialNode(dir, { archive, folder, version, arch }, work) {
  run(work, 'tar', '--force-local', '-xf', archive, `${folder}/bin/node`, `${folder}/LICENSE`)
  cpSync(join(work, folder, 'bin/node'), join(dir, 'bin/node'), { dereference: true })
  const sha256 = createHash('sha256').update(readFileSync(archive)).digest('hex')
  const origin = `From the archive ${folder}, SHA-256 ${sha256}.\n`
  // This file also has the licences of the libraries that are linked into Node.
  const licenses = readFileSync(join(work, folder, 'LICENSE'), 'utf8')
  return [
    {
      name: 'nodejs',
      version,
      license: 'MIT',
      purl: `pkg:generic/nodejs@${version}?arch=${arch}`,
      hash: { alg: 'SHA-256', content: sha256 },
      notice: `${origin}\n${licenses}`,
    },
  ]
}
