import { readFileSync } from 'node:fs'
import { test } from 'tap'
import { ClientError } from '../../../src/client/index.ts'
import { completeOwn } from '../../../src/cli/commands/complete.ts'
import { PROGRAM } from '../../../src/store/ctl/program.ts'
import { explain } from '../../../src/cli/explain.ts'
import { clusterPicture, linesOnScreen } from '../../../src/cli/up-screen.ts'
import { type UpMemberView } from '../../../src/local/up/up-member-status-poller.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { keelson } from '../../harness/run-keelson.ts'

/** Arguments that are not understood, and what the one line about it must say. */
const NOT_UNDERSTOOD: readonly (readonly [string, RegExp])[] = [
  ['bogus', /unknown command 'bogus'/],
  ['stauts', /unknown command 'stauts'.*Did you mean status\?/],
  ['logs web', /did you mean keelson kubectl logs\?/],
  ['restore x.db', /^keelson restore: .*'x.db'; the subcommands are machine, .*, namespace \(/],
  ['takeover chek', /^keelson takeover: .*'chek'; the subcommands are check, start, back \(/],
  ['takeover start now', /too many arguments for 'start'/],
  ['clutser', /Did you mean cluster\?/],
  ['up --data-dir --json', /--data-dir.*'--json' is invalid.*want a directory/],
  ['up --nodes -1', /--nodes.*want a number from 0 to 5000/],
  ['up --nodes 2 --no-objects', /--nodes needs the Kubernetes API/],
  ['up --runtime docker', /'docker' is invalid.*want auto or containerd or simulated/],
  ['up --controllers *,-jobs', /no controller "jobs"; the controllers are .*job-controller/],
  [
    'server --controllers=jobs --listen-object-urls=http://127.0.0.1:1',
    /--controllers: there is no controller "jobs"/,
  ],
  ['object nodes --prefix Big', /--prefix.*lower-case/],
  ['agent --eviction-hard cpu<1', /--eviction-hard.*one of memory\.available/],
  ['agent --capacity memory=much', /--capacity.*want a quantity/],
  ['agent --image-gc-low-threshold 90', /is above --image-gc-high-threshold/],
  ['federation join a', /required option '--kubeconfig <file>'/],
  ['federation join a --kubeconfig k --label region', /--label.*such as region=eu/],
  ['debug log', /required option '--data-dir <dir>'/],
  ['cluster pause', /missing required argument 'name'/],
  ['cluster status --output xml', /'xml' is invalid.*simple, table, json/],
]

test('a usage error prints one line on stderr and exits with status 2', async (t) => {
  const runs = NOT_UNDERSTOOD.map(async ([line, wanted]) => {
    const { out, err, code } = await keelson(t, line.split(' '))
    t.equal(code, 2, line)
    t.match(err, wanted)
    t.match(err, /^keelson[^\n]*\n$/, 'one line')
    t.equal(out, '')
  })
  await Promise.all(runs)
})

test('a failed command prints one line on stderr and exits with status 1', async (t) => {
  const dir = temporaryDir(t)
  const cases: readonly (readonly [string, RegExp])[] = [
    [`cluster status --data-dir ${dir}`, /keelson cluster status: there is no cluster in/],
    [`agent --kubeconfig ${dir}/absent`, /keelson agent: .*absent/],
    [`debug log --data-dir ${dir}`, /keelson debug log: .*holds no member's log/],
    [`debug heap --data-dir ${dir}`, /keelson debug heap: no member runs on .*: start it first/],
  ]
  const runs = cases.map(async ([line, wanted]) => {
    const { out, err, code } = await keelson(t, line.split(' '))
    t.equal(code, 1, line)
    t.match(err, wanted)
    t.match(err, /^[^\n]*\n$/, 'one line')
    t.equal(out, '')
  })
  await Promise.all(runs)
})

test('help and --version print to stdout and exit with status 0', async (t) => {
  const [help, versions, server, get, chaos] = await Promise.all([
    keelson(t, ['help', 'all']),
    keelson(t, ['--version']),
    keelson(t, ['server', '--version']),
    keelson(t, ['get', '--help']),
    keelson(t, ['chaos', '--help']),
  ])
  t.same([help.code, versions.code, get.code], [0, 0, 0])
  t.match(versions.out, /^etcd Version: \d+\.\d+\.\d+\nKeelson Version: \d+\.\d+\.\d+(-dev)?\n$/)
  t.equal(server.out, versions.out)
  const ofCtl = PROGRAM.children.filter(({ hidden }) => hidden !== true).map(({ name }) => name)
  for (const name of ['server', 'up', 'cluster', 'ctl', 'debug', ...ofCtl]) {
    t.match(help.out, new RegExp(`^ {2}${name}\\b`, 'm'), name)
  }
  t.match(get.out, /^Usage: keelson ctl get \[options\] <key>[^]*--prefix/)
  t.match(get.out, /keelson ctl options$/m, 'where the flags of every command are told')
  const wide = [help, get, chaos].flatMap(({ out }) => out.split('\n').filter((l) => l.length > 80))
  t.same(wide, [], 'it fits a terminal')
  t.notMatch(help.out + get.out, '\u001b', 'no colours without a terminal')
})

test('keelson --help fits an 80 by 24 terminal, and names only commands that exist', async (t) => {
  const { out, code } = await keelson(t, ['--help'])
  const all = await keelson(t, ['help', 'all'])
  t.equal(code, 0)
  t.ok(linesOnScreen(out, 80) <= 24)
  const names = out.match(/(?<=^ {2})\S+/gm)?.flatMap((word) => word.split('|')) ?? []
  t.equal(names[0], 'up')
  for (const name of names) t.match(all.out, new RegExp(`^ {2}${name} `, 'm'), name)
  t.match(await keelson(t, []), { code: 2, err: out })
})

test('keelson help COMMAND prints the usage of that command', async (t) => {
  const lines = ['help server', 'help get', 'ctl help get', 'help cluster status', 'help']
  const said = await Promise.all(lines.map((line) => keelson(t, line.split(' '))))
  const usages = said.map(({ out, code }) => `${code} ${out.split('\n')[0]}`)
  t.match(usages[0], /^0 Usage: keelson server/)
  t.match(usages[1], /^0 Usage: keelson ctl get/)
  t.equal(usages[2], usages[1])
  t.match(usages[3], /^0 Usage: keelson cluster/)
  t.match(usages[4], /^0 Usage: keelson \[options\]/)
})

test("keelson version prints etcdctl's version lines and Keelson's version", async (t) => {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string }
  const { out: ofCtl } = await keelson(t, ['ctl', 'version'])
  t.match(ofCtl, /^etcdctl version: 3\S+\nAPI version: 3\S+\n$/)
  t.equal((await keelson(t, ['version'])).out, `${ofCtl}Keelson version: ${version}\n`)
})

test("etcdctl's global flags are accepted before the command name", async (t) => {
  const lines = ['--endpoints=http://127.0.0.1:1 version', '-w json --user=a:b version']
  for (const line of lines) {
    const { out, code } = await keelson(t, line.split(' '))
    t.equal(code, 0, line)
    t.match(out, /^etcdctl version: /, line)
  }
  const own = await keelson(t, ['-w', 'xml', 'cluster', 'status'])
  t.match([own.code, own.err], [2, /'xml' is invalid/], 'and -w before one of our own')
})

test("shell completion suggests Keelson's own commands and flags, apart from ctl's", (t) => {
  const words = (line: string) => completeOwn(line.split(' '))?.map((each) => each.split('\t')[0])
  t.same(words('s'), ['settings', 'server', 'sim'])
  t.same(words('server --data'), ['--data-dir'])
  t.same(words('cluster st'), ['status', 'start', 'stop'])
  t.same(words('up --members '), [], 'a number is not known')
  for (const line of ['get --pre', 'ctl ge']) t.equal(words(line), undefined, line)
  t.end()
})

test('CLI error messages say what to do next', (t) => {
  t.match(
    explain(new ClientError('unknownOutcome', 'the outcome is unknown')),
    /check whether the write was applied/,
  )
  t.equal(explain(new ClientError('refused', 'etcdserver: no')), 'etcdserver: no')
  t.match(explain(new Error('connect ECONNREFUSED 127.0.0.1:1')), /no server answers.*status/)
  t.equal(explain(new Error('two\nlines')), 'two lines')
  t.end()
})

test('the cluster overview of three members fits in 80 columns', (t) => {
  const view = (name: string): UpMemberView => ({
    name,
    client: 'http://127.0.0.1:22379',
    metrics: 'http://127.0.0.1:65535',
    leads: false,
    term: 1234,
    revision: 12_345_678,
    index: 1_234_567,
    state: 'serves',
  })
  const lines = ['get   keelson/hello through m2: "it is 2026-11-24T21:01:46.928Z"']
  const picture = clusterPicture(['m1', 'm2', 'm3'].map(view), { lines }, '/run')
  t.equal(linesOnScreen(picture, 80), 8, picture)
  t.equal(linesOnScreen(`\u001b[1m${'x'.repeat(80)}\u001b[22m\n\n${'x'.repeat(81)}`, 80), 4)
  t.end()
})
