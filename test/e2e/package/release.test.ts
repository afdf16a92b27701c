import { createHash } from 'node:crypto'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join, resolve } from 'node:path'
import t, { test } from 'tap'
import { findProgram, runProgram } from '../../../src/os/index.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { startProgram, temporaryDir } from '../../harness/processes.ts'
import { recordOf } from '../../harness/up.ts'
import { runImageOnNode } from './release-node.ts'
import { runStoreInPods } from './store-in-pods.ts'

// Builds a release, and uses it on a PATH without Node.
const lacking = ['micromamba', 'dpkg', 'cc'].find((name) => findProgram(name) === undefined)
const skip = lacking === undefined ? false : `${lacking} is not on PATH`
const forPods = skip ? { skip } : await needsNodes('etcdctl')

const { version, dependencies } = JSON.parse(readFileSync('package.json', 'utf8')) as {
  version: string
  dependencies: object
}
const image = `keelson.internal/keelson:${version}`
const BUNDLED = ['nodejs', 'openssl', 'icu', 'libstdcxx', 'libc6-dev', 'preact', '@xterm/xterm']
const CONTENTS = [...BUNDLED, ...Object.keys(dependencies)]
const SBOM = `${process.arch}.cdx.json`
const IMAGE_SBOM = '.oci.cdx.json'

const dir = temporaryDir(t)
const out = join(dir, 'out')
const tree = join(dir, 'a folder')
const env = { PATH: join(dir, 'bin'), HOME: dir }
const keelson = join(env.PATH, 'keelson')

const fileOf = (ending: string): string =>
  join(out, readdirSync(out).find((name) => name.endsWith(ending)) ?? ending)

test('the release script refuses an unknown architecture', async (t) => {
  const release = [process.execPath, 'cluster-scripts/release/main.mjs', '--arch=mips', out]
  await t.rejects(runProgram(release), /no release for the architecture mips/)
  t.notOk(existsSync(out))
})

test('SHA256SUMS lists exactly the release files of this architecture', { skip }, async (t) => {
  await runProgram([process.execPath, 'cluster-scripts/release/main.mjs', '--quick', out])
  const lines = ['.tar.gz', '.deb', SBOM, '.oci.tar', IMAGE_SBOM].map(fileOf).map((file) => {
    const hash = createHash('sha256').update(readFileSync(file)).digest('hex')
    return `${hash}  ${file.slice(out.length + 1)}\n`
  })
  t.equal(readFileSync(join(out, 'SHA256SUMS'), 'utf8'), lines.join(''))
})

test(
  'the release tarball runs a cluster on its bundled Node, through a symlink',
  { skip },
  async (t) => {
    mkdirSync(tree)
    mkdirSync(env.PATH)
    await runProgram(['tar', '-xzf', fileOf('.tar.gz'), '--strip-components=1', '-C', tree])
    symlinkSync(join(tree, 'bin/keelson'), keelson)
    const flags = ['--runtime=simulated', '--json', `--data-dir=${join(dir, 'data')}`]
    const up = startProgram(t, keelson, ['up', ...flags], { cwd: dir, env })
    const record = await recordOf(up)
    const endpoints = `--endpoints=${record.members.map((member) => member.client).join()}`
    const client = async (...args: string[]): Promise<string> => {
      const program = startProgram(t, keelson, [...args, endpoints], { env })
      await program.exited
      return program.stdout + program.stderr
    }
    t.equal(await client('put', 'a', 'b'), 'OK\n')
    t.match(await client('user', 'add', 'ann:secret'), /created/, 'the addon of bcrypt loads')
    const kubectl = ['kubectl', `--kubeconfig=${record.kubeconfig}`]
    t.match(await runProgram([...kubectl, 'get', 'namespaces']), /kube-system/)
    t.match(await (await fetch(record.console)).text(), /<script/)

    const mapped = readFileSync(`/proc/${up.pid}/maps`, 'utf8').match(/\/.*\.so\b.*/g) ?? []
    const ofGlibc = /\/(ld-linux[^/]*|lib(c|m|dl|rt|pthread|resolv|nss_\w+))[.-][^/]*$/
    t.match(mapped.join(), 'libnode.so')
    const foreign = mapped.filter((file) => !file.startsWith(tree) && !ofGlibc.test(file))
    t.strictSame(foreign, [], 'it needs only glibc from the host')
  },
)

test(
  'the bundled Node is 26, trusts public CAs, and has no OPENSSLDIR in /tmp',
  { skip },
  async (t) => {
    const facts = 'process.version + " " + tls.getCACertificates().length'
    const node = ['env', '-i', join(tree, 'node/bin/node')]
    t.match(await runProgram([...node, '-p', facts]), /^v26\.\S+ \d{3}$/m)
    const library = readFileSync(join(tree, 'node/lib/libcrypto.so.3'), 'latin1')
    t.equal(/OPENSSLDIR: "(.*?)"/.exec(library)?.[1], '/usr/lib/keelson/node/ssl')
  },
)

test(
  'the release has the licences of Node, its libraries and the npm packages',
  { skip },
  async (t) => {
    const text = readFileSync(join(tree, 'LICENSES'), 'utf8')
    const titles = [...text.matchAll(/^={80}\n(\S+)/gm)].map(([, name]) => name)
    const missing = CONTENTS.filter((one) => !titles.includes(one))
    t.strictSame(missing, [])
    t.match(text, 'The LevelDB Authors')
    t.match(text, 'GNU LESSER GENERAL PUBLIC LICENSE')
  },
)

for (const [ending, names] of [
  [SBOM, CONTENTS],
  [IMAGE_SBOM, [...CONTENTS, 'libc6', 'busybox-static']],
] as const) {
  test(
    `the SBOM *${ending} lists the components, and no path of the build host`,
    { skip },
    async (t) => {
      const text = readFileSync(fileOf(ending), 'utf8')
      const sbom = JSON.parse(text) as { components: { name: string; purl: string }[] }
      t.has(sbom, { bomFormat: 'CycloneDX', metadata: { component: { name: 'keelson', version } } })
      const listed = new Set(sbom.components.map(({ name }) => name))
      const missing = names.filter((name) => !listed.has(name))
      t.strictSame(missing, [])
      t.notOk(listed.has('typescript'))
      t.equal(new Set(sbom.components.map(({ purl }) => purl)).size, sbom.components.length)
      t.match(text, '"pkg:conda/nodejs@26.')
      t.notMatch(text, /[:"= ]\/|undefined/, 'no URL, path or gap')
    },
  )
}

test("without cc, a release's node runs the release image as a member and as up", forPods, (t) => {
  return runImageOnNode(t, { tree, archive: fileOf('.oci.tar'), image })
})

test('three members in pods survive a rolling restart and the loss of all pods', forPods, (t) =>
  runStoreInPods(t, { archive: fileOf('.oci.tar'), image }),
)

const BASE = ['libc6', 'containernetworking-plugins', 'iproute2', 'iptables', 'nftables']
/** Stand-ins for installed packages. Docker's has the relations that its real one declares. */
const RUNTIMES = {
  "Docker's containerd.io": [
    'containerd.io\nProvides: containerd, runc\nConflicts: containerd, runc',
  ],
  "Debian's containerd": ['containerd', 'runc'],
}

/** Installs the .deb in a new root that has only the records of these packages. */
async function installBeside(root: string, packages: readonly string[]): Promise<void> {
  const fields = 'Status: install ok installed\nVersion: 9\nArchitecture: all\n'
  mkdirSync(join(root, 'var/lib/dpkg'), { recursive: true })
  const records = packages.map((one) => `Package: ${one}\n${fields}`)
  writeFileSync(join(root, 'var/lib/dpkg/status'), records.join('\n'))
  const force = '--force-script-chrootless,not-root,unsafe-io'
  await runProgram(['dpkg', `--root=${root}`, `--log=${root}/log`, force, '-i', fileOf('.deb')])
}

for (const [name, packages] of Object.entries(RUNTIMES)) {
  test(`the .deb installs beside ${name}`, { skip }, async (t) => {
    const root = temporaryDir(t)
    await installBeside(root, [...BASE, ...packages])
    const program = startProgram(t, join(root, 'usr/bin/keelson'), ['--version'], { env })
    await program.exited
    t.match(program.stdout, /Keelson Version: \d/)
  })
}

test('the .deb refuses to install without a containerd package', { skip }, async (t) => {
  await t.rejects(installBeside(temporaryDir(t), BASE), /depends on containerd|dependency problems/)
})

const VM_ROOT = resolve('.cache/vm/root')
const INSTALL_IN_VM = `mount -t tmpfs tmpfs "$1"; cd "$1"; mkdir upper work root
mount -t overlay -o "lowerdir=$0,upperdir=upper,workdir=work" overlay root
mount -t proc proc root/proc
cp "$2" root/tmp/keelson.deb
export DEBIAN_FRONTEND=noninteractive PATH=/usr/sbin:/usr/bin
chroot root apt-get install -y -qq --no-remove /tmp/keelson.deb >&2
chroot root sh -c 'keelson --version; restic version'`
const lacksRoot = process.getuid?.() !== 0 || !existsSync(VM_ROOT)

// vm/life-cycle.ts is too long for CI. This is the step that a change of the package breaks.
test(
  "the .deb installs on the test VM's root disk without a package mirror",
  { skip: skip || (lacksRoot && 'it needs root, and .ci/tools vm-root') },
  async (t) => {
    const apart = ['unshare', '--net', '--mount', '--pid', '--fork', '--kill-child']
    const script = ['sh', '-ec', INSTALL_IN_VM, VM_ROOT, temporaryDir(t), fileOf('.deb')]
    t.match(await runProgram([...apart, ...script]), /Keelson Version: \d.*\nrestic \d/)
  },
)
