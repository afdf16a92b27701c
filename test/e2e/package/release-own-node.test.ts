// `npm run release -- --node ARCHIVE`. The archive has the layout of the Node.js project's, and
// holds a Node of this machine that is linked in the same way.
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { test } from 'tap'
import { findProgram, runProgram } from '../../../src/os/index.ts'
import { temporaryDir } from '../../harness/processes.ts'

const ask = (node: string, expression: string): string =>
  execFileSync(node, ['-p', expression], { encoding: 'utf8' }).trim()
const node = (process.env['PATH'] ?? '')
  .split(':')
  .map((folder) => join(folder, 'node'))
  .find((file) => existsSync(file) && ask(file, 'process.config.variables.node_shared') === 'false')
const lacking =
  node === undefined
    ? 'a statically linked Node'
    : ['dpkg', 'cc'].find((name) => !findProgram(name))
const skip = lacking === undefined ? false : `${lacking} is not on PATH`

const dir = temporaryDir(t)
const out = join(dir, 'out')
const release = (...args: readonly string[]) =>
  runProgram([process.execPath, 'cluster-scripts/release/main.mjs', '--quick', ...args, out])

async function archiveOf(folder: string, program = '/bin/true'): Promise<string> {
  mkdirSync(join(dir, folder, 'bin'), { recursive: true })
  cpSync(program, join(dir, folder, 'bin/node'), { dereference: true })
  writeFileSync(join(dir, folder, 'LICENSE'), 'The licences of this Node.\n')
  await runProgram(['tar', '-C', dir, '-cf', join(dir, `${folder}.tar`), folder])
  return join(dir, `${folder}.tar`)
}

test('the release script refuses an unusable --node archive before it builds', async (t) => {
  const arm = await archiveOf('node-v26.1.0-linux-arm64')
  await t.rejects(release('--node', join(dir, 'absent.tar.xz')), /tar cannot read/)
  await t.rejects(
    release('--node', await archiveOf('node-v26.1.0-darwin-arm64')),
    /is not an archive such as/,
  )
  await t.rejects(release('--node', await archiveOf('node-v24.16.0-linux-x64')), /needs 26/)
  await t.rejects(release('--node', arm, '--arch=x64'), /is for arm64, which --arch leaves out/)
  await t.rejects(release('--node', arm, '--node', arm), /two archives for arm64/)
  t.notOk(existsSync(out))
})

test(
  'a release built with --node runs on that Node and lists it in the SBOM',
  { skip },
  async (t) => {
    const version = ask(node ?? '', 'process.versions.node')
    await release('--node', await archiveOf(`node-v${version}-linux-${process.arch}`, node))
    const fileOf = (ending: string): string =>
      join(out, readdirSync(out).find((name) => name.endsWith(ending)) ?? ending)
    const tree = join(dir, 'tree')
    mkdirSync(tree)
    await runProgram(['tar', '-xzf', fileOf('.tar.gz'), '--strip-components=1', '-C', tree])
    t.equal(ask(join(tree, 'node/bin/node'), 'process.versions.node'), version)
    t.match(
      await runProgram(['env', '-i', join(tree, 'bin/keelson'), '--version']),
      'Keelson Version',
    )
    t.match(readFileSync(join(tree, 'LICENSES'), 'utf8'), 'The licences of this Node.')
    t.match(
      readFileSync(fileOf(`${process.arch}.cdx.json`), 'utf8'),
      `pkg:generic/nodejs@${version}`,
    )
    const depends = await runProgram(['dpkg-deb', '--field', fileOf('.deb'), 'Depends'])
    const inImage = readFileSync(fileOf('.oci.cdx.json'), 'utf8')
    const linked = await runProgram(['readelf', '-d', node ?? ''])
    const beyondGlibc = /\[(lib(?!c\.|m\.|dl\.|pthread\.|gcc_s\.)[\w+]+)\.so\.(\d+)\]/g
    for (const [, library, major] of linked.matchAll(beyondGlibc)) {
      t.match(depends, `${library}${major}`, `the .deb depends on ${library}`)
      t.match(inImage, `"${library}${major}"`, `the image has ${library}`)
    }
    t.match(depends, 'libstdc++6')
  },
)
