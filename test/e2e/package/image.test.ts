// Builds cluster-scripts/Dockerfile with buildah, and runs the image. Its base image is made here,
// from this host's Node, npm and BusyBox, since no test pulls from a registry.
import { execFileSync } from 'node:child_process'
import {
  cpSync,
  globSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { test } from 'tap'
import { findProgram } from '../../../src/os/index.ts'
import { startProgram, temporaryDir } from '../../harness/processes.ts'

const DOCKERFILE = 'cluster-scripts/Dockerfile'
const absent = ['buildah', 'busybox', 'ip'].find((name) => findProgram(name) === undefined)
const skip =
  process.getuid?.() === 0 ? absent !== undefined && `${absent} is not installed` : 'needs root'

function outputOf(program: string, ...args: string[]): string {
  return execFileSync(program, args, { encoding: 'utf8' }).trim()
}

/** What the official image has that the Dockerfile uses, and this host's settings of npm. */
function writeBase(root: string): void {
  const copy = (from: string, to = from) =>
    cpSync(from, join(root, to), { recursive: true, dereference: true })
  const install = findProgram('install') ?? ''
  copy(install, '/usr/bin/install')
  const programs = [process.execPath, install, ...globSync('node_modules/@rolldown/*-gnu/*.node')]
  for (const library of outputOf('ldd', ...programs).match(/(?<=\s)\/\S+(?= \()/g) ?? []) {
    copy(library, library.includes('/ld-') ? library : `/usr/lib/${basename(library)}`)
  }
  copy(process.execPath, '/usr/local/bin/node')
  const npm = dirname(dirname(realpathSync(findProgram('npm') ?? '')))
  copy(npm, '/usr/local/lib/node_modules/npm')
  symlinkSync('../lib/node_modules/npm/bin/npm-cli.js', join(root, 'usr/local/bin/npm'))
  copy(findProgram('busybox') ?? '', '/usr/bin/busybox')
  for (const name of ['sh', 'env', 'rm']) symlinkSync('busybox', `${root}/usr/bin/${name}`)
  symlinkSync('usr/bin', join(root, 'bin'))
  for (const folder of ['etc', 'root', 'tmp', 'var/lib']) {
    mkdirSync(join(root, folder), { recursive: true })
  }
  writeFileSync(`${root}/etc/passwd`, 'root:x:0:0::/root:/bin/sh\nnode:x:1000:1000::/:/bin/sh\n')
  writeFileSync(`${root}/etc/group`, 'root:x:0:\nnode:x:1000:\n')
  const [registry, authorities] = ['registry', 'cafile'].map((name) =>
    outputOf('npm', 'config', 'get', name),
  )
  const trust = authorities === 'null' ? '' : 'cafile=/etc/registry.pem\n'
  if (trust !== '') copy(authorities ?? '', '/etc/registry.pem')
  writeFileSync(`${root}/root/.npmrc`, `registry=${registry}\n${trust}`)
}

void test('the Dockerfile builds, and its image serves', { skip, timeout: 900_000 }, async (t) => {
  const dir = temporaryDir(t)
  const storage = [`--root=${dir}/root`, `--runroot=${dir}/run`, '--storage-driver=vfs']
  const env = { ...process.env, BUILDAH_ISOLATION: 'chroot', TMPDIR: dir }
  const run = async (program: string, ...args: string[]) => {
    const started = startProgram(t, program, args, { env })
    if ((await started.exited).code !== 0) throw new Error(`${started.stdout}${started.stderr}`)
    return started.stdout.trim()
  }
  const buildah = (...args: string[]) => run('buildah', ...storage, ...args)

  const named = new Set(readFileSync(DOCKERFILE, 'utf8').match(/(?<=^FROM )\S+/gm))
  const base = `node:${process.versions.node.split('.')[0]}-slim`
  t.same([...named], [base], 'the base image has the Node that the build accepts')
  const empty = await buildah('from', 'scratch')
  writeBase(await buildah('mount', empty))
  await buildah('config', '--env=PATH=/usr/local/bin:/usr/bin', empty)
  await buildah('commit', '--rm', empty, base)

  await buildah(
    'build',
    '--pull-never',
    '--network=host',
    `--file=${DOCKERFILE}`,
    '-t',
    'keelson',
    '.',
  )
  const { config } = JSON.parse(await buildah('inspect', '--type=image', 'keelson')).OCIv1
  t.match(config.User, /^[1-9]\d*:\d+$/, 'Kubernetes can tell that its user is not root')

  const container = await buildah('from', '--pull-never', 'keelson')
  const script = `${[...config.Entrypoint, ...config.Cmd].join(' ')} 2>/dev/null &
    until keelson put greeting hello; do :; done
    keelson get greeting --print-value-only; keelson status >/dev/null; kill $!; wait`
  const inside = ['buildah', ...storage, 'run', '--network=host', container, 'sh', '-ec', script]
  const output = await run(
    'unshare',
    '--net',
    'sh',
    '-c',
    'ip link set lo up; exec "$@"',
    '-',
    ...inside,
  )
  t.equal(output, 'OK\nhello')
})
