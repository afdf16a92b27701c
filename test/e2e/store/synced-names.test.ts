import { spawnSync } from 'node:child_process'
import { readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { seededRandom } from '../../../src/base/index.ts'
import { method } from '../../../src/proto/index.ts'
import { http2Engine } from '../../../src/rpc/http2/index.ts'
import { putOf } from '../../store/state/mvcc/requests.ts'
import { seedsOf } from '../../harness/seeds.ts'
import { missing } from '../../harness/etcdctl.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { MAIN, startProgram, temporaryDir } from '../../harness/processes.ts'
import type { Program } from '../../harness/program.ts'
import { callsIn, judgeNames, STRACE_FLAGS } from './synced-names.ts'

// No kill loses a name, only a power cut does: so the calls to the system are judged.

const put = method('etcdserverpb.KV', 'Put')
const skip = missing(['strace', '--version'], 'strace') ?? refusal()
if (skip !== false) console.error(`SYNCS ARE NOT TRACED: ${skip}`)

function refusal(): string | false {
  const { status, stderr } = spawnSync('strace', ['-qqz', '--trace=none', 'true'])
  return status !== 0 && `strace does not work here: ${stderr.toString().trim()}`
}

/** Runs node under strace and judges what it does in `root`, where it must make all of `names`. */
async function judged(
  t: Test,
  root: string,
  args: readonly string[],
  names: readonly string[],
  meanwhile?: (program: Program) => Promise<void>,
): Promise<void> {
  const file = join(temporaryDir(t), 'trace')
  // What goes through a ring is no call to the system.
  const env = { ...process.env, UV_USE_IO_URING: '0' }
  const all = [...STRACE_FLAGS, '-o', file, process.execPath, ...args]
  const program = startProgram(t, 'strace', all, { env })
  await meanwhile?.(program)
  const { code, signal } = await program.exited
  t.ok(code === 0 || signal === 'SIGTERM', 'it ends well', { said: program.stderr })
  const calls = callsIn(readFileSync(file, 'utf8'), root)
  const unseen = names.filter((name) => !calls.some(({ path }) => path.endsWith(name)))
  t.strictSame(unseen, [], `it makes ${names.join(', ')}`)
  t.strictSame(judgeNames(calls), [], `${calls.length} calls`)
}

test(
  'S32: bootstrap, snapshot save, restore and restart fsync their directory entries',
  { skip },
  async (t) => {
    for (const seed of seedsOf(t, 0)) {
      const random = seededRandom(seed)
      const root = realpathSync(temporaryDir(t))
      const backup = join(root, 'backup.db')
      const { cluster, peer, url } = await freeAddress()
      const flags = (home: string): readonly string[] => [
        `--data-dir=${root}/${home}/data`,
        `--wal-dir=${root}/${home}/wal`,
        `--initial-cluster=${cluster}`,
        `--initial-advertise-peer-urls=${peer}`,
      ]
      const urls = [`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`]
      const server = [MAIN, 'server', `--listen-peer-urls=${peer}`, ...urls]
      const live = (
        more: readonly string[],
        names: readonly string[],
        last?: () => Promise<void>,
      ) =>
        judged(t, root, [...server, ...more], names, async (program) => {
          await program.says('ready to serve client requests')
          const channel = http2Engine.connect(url)
          t.teardown(() => channel.close())
          for (let left = 1 + random.below(30); left > 0; left--) {
            const value = 'v'.repeat(random.below(50_000))
            await channel.unary(put, putOf({ key: `k${random.below(10)}`, value }))
          }
          await last?.()
          await program.stop()
        })
      await live(flags('old'), ['member.json', 'member/log', 'promises'], () =>
        judged(t, root, [MAIN, 'snapshot', 'save', backup, `--endpoints=${url}`], ['backup.db']),
      )
      await judged(t, root, [MAIN, 'snapshot', 'restore', backup, ...flags('new')], ['data/member'])
      // The flag leaves a note, which the next start removes.
      await live([...flags('new'), '--force-new-cluster'], ['CURRENT'])
      await live(flags('new'), ['.removing'])
    }
  },
)

test(
  'S32: a local cluster fsyncs the directory entries of its folders, cluster.json and keys',
  { skip },
  async (t) => {
    const root = realpathSync(temporaryDir(t))
    const source = (path: string) =>
      JSON.stringify(new URL(`../../../dist/src/${path}`, import.meta.url))
    const script = `
    import { ApiCertificateAuthority } from ${source('kube/pki/api-certificate-authority.js')}
    import { LocalCluster } from ${source('store/process/local-cluster/index.js')}
    const cluster = await LocalCluster.open(process.argv[1], { members: 1 })
    await ApiCertificateAuthority.tokenKey(cluster.dir + '/keys')
    await cluster.start(60_000).finally(() => cluster.stop(10_000))`
    const args = ['--input-type=module', '-e', script, join(root, 'data')]
    await judged(t, root, args, ['cluster.json', 'm1', 'sa.key'])
  },
)
