import { execFileSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { isBuiltin } from 'node:module'
import { delimiter, join, resolve } from 'node:path'
import t, { test, type Test } from 'tap'
import { Etcdctl, etcdctlMissing } from '../../harness/etcdctl.ts'
import { startProgram, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { byLink, ConsoleClient } from '../../console/server/console-client.ts'
import { checkClientExamples, checkEmbeddedExample } from '../client/examples.ts'
import { checkNodeExample } from '../testing/node-example.ts'
import { recordOf, type UpRecord } from '../../harness/up.ts'

// Installs the package as a user does, on a PATH without a C compiler, and uses it.
// `npm run soak -- package` also installs from a git URL, and starts 20 clusters from each.

const FROM_GIT = process.env['PACKAGE_FROM'] === 'git'
const STARTS = Number(process.env['PACKAGE_STARTS'] ?? 1)

const PROGRAM = `
import { compare, connect, op, pages, prefix, type KeyValue } from 'keelson'
import { method } from 'keelson/proto'

const endpoints = process.argv.slice(2)
const client = connect({ endpoints })
const { revision } = await client.txn().if(compare.missing('n')).then(op.put('n', 'new')).commit()
const found: KeyValue[] = []
for await (const page of pages(client, prefix('n'), revision)) found.push(...page)
await client.call(method('etcdserverpb.Maintenance', 'Alarm'), {}, { kind: 'read' })
const { members } = await client.call(method('etcdserverpb.Cluster', 'MemberList'), {})
console.log(found[0]?.valueText, (await client.get('greeting'))?.valueText, members.length)
client.close()

// @ts-expect-error: the types are real, not any
export const wrong = () => connect({ endpoints: 2379 })
`

/** What npm needs. git's own shell scripts need those after `git`. */
const PROGRAMS = ['node', 'npm', 'sh', 'rm', 'git', 'basename', 'dirname', 'sed', 'uname']

const dir = temporaryDir(t)
const project = join(dir, 'project')
const installed = join(project, 'node_modules/keelson')
const env = { ...withoutNpmRun(process.env), PATH: pathOf(PROGRAMS) }
/** The `keelson` that the tests start. */
let keelson = ''

/** Removes what `npm test` exports about this checkout, and keeps the registry's settings. */
function withoutNpmRun(variables: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const ofRun = /^npm_(package_|lifecycle_|config_(local_|global_)?prefix$)/
  return Object.fromEntries(Object.entries(variables).filter(([name]) => !ofRun.test(name)))
}

function find(program: string): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(delimiter)
  return folders.map((folder) => join(folder, program)).find((path) => existsSync(path))
}

/** A folder with only these programs. */
function pathOf(programs: readonly string[]): string {
  const bin = join(dir, 'bin')
  mkdirSync(bin)
  for (const name of programs) symlinkSync(find(name) ?? name, join(bin, name))
  return bin
}

async function run(t: Test, cwd: string, command: string, ...args: string[]): Promise<string> {
  const program = startProgram(t, command, args, { cwd, env })
  const { code } = await program.exited
  if (code === 0) return program.stdout
  throw new Error(`${command} ${args.join(' ')}: ${code}\n${program.stdout}${program.stderr}`)
}

/** Packing deletes and rebuilds dist/, which other tests are using, so it happens in a copy. */
function copyOfCheckout(): string {
  const copy = join(dir, 'checkout')
  const files = execFileSync('git', ['ls-files', '-z', '-co', '--exclude-standard']).toString()
  for (const file of files.split('\0')) if (existsSync(file)) cpSync(file, join(copy, file))
  return copy
}

async function tarball(t: Test): Promise<string> {
  const copy = copyOfCheckout()
  symlinkSync(resolve('node_modules'), join(copy, 'node_modules'))
  return join(copy, (await run(t, copy, 'npm', 'pack', '--silent')).trim())
}

async function gitUrl(t: Test): Promise<string> {
  const copy = copyOfCheckout()
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@keelson.test']
  await run(t, copy, 'git', 'init', '--quiet')
  await run(t, copy, 'git', 'add', '.')
  await run(t, copy, 'git', ...author, 'commit', '--quiet', '--message=all')
  return `git+file://${copy}`
}

function up(t: Test, ...flags: string[]): Promise<UpRecord> {
  const program = startProgram(t, keelson, ['up', '--runtime=simulated', '--json', ...flags], {
    cwd: temporaryDir(t),
    env,
  })
  return recordOf(program)
}

/** Loads the page and every file that it reaches, and signs in by the link. */
async function checkConsole(t: Test, { console: address, consoleLink }: UpRecord): Promise<void> {
  const client = new ConsoleClient(address)
  const paths = new Set(['/'])
  for (const path of paths) {
    const { status, text } = await client.ask('GET', path)
    t.equal(status, 200, path)
    const named = /(?:src="|href="|["`]\.\/)([\w./-]+\.(?:js|css|svg))["`]/g
    for (const [, name = ''] of text.matchAll(named))
      paths.add(new URL(name, address + path).pathname)
  }
  t.match([...paths].join(), /code-editor/, 'scripts that load on first use are among them')
  const session = await client.signIn(byLink(consoleLink))
  t.match(await client.ask('GET', '/kube/api/v1/namespaces', session), { status: 200 })
}

test(`the npm package installs from ${FROM_GIT ? 'a git URL' : 'a tarball'}`, async (t) => {
  const install = ['install', '--prefer-offline', '--no-audit', '--no-fund']
  mkdirSync(project)
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }')
  if (FROM_GIT) {
    await run(t, project, 'npm', ...install, await gitUrl(t))
    keelson = join(project, 'node_modules/.bin/keelson')
  } else {
    const file = await tarball(t)
    await run(t, project, 'npm', ...install, file)
    await run(t, dir, 'npm', ...install, '--global', '--prefix=global', '--ignore-scripts', file)
    keelson = join(dir, 'global/bin/keelson')
  }
  t.match(await run(t, dir, keelson, '--version'), /Keelson Version: \d/)
})

test('the npm package has no tests or sources, and declares all that it imports', async (t) => {
  const files = readdirSync(installed, { recursive: true, encoding: 'utf8' }).filter(
    (file) => !file.startsWith('node_modules'),
  )
  const unwanted = /^(src|test|dist\/test|dist\/build)\b|\.test\.|\.map$|\/generator\//
  t.strictSame(
    files.filter((file) => unwanted.test(file)),
    [],
  )
  const read = (file: string): string => readFileSync(join(installed, file), 'utf8')
  const { dependencies } = JSON.parse(read('package.json')) as { dependencies: object }
  const imports =
    /(?:^(?:import|export)\b.* from |^import |\b(?:import|loadPackage)\()['"]([^.'"][^'"]*)['"]/gm
  const imported = files
    .filter((file) => /^dist\/src\/.*\.js$/.test(file))
    .flatMap((file) => [...read(file).matchAll(imports)])
    .map(([, id = '']) => /^(@[^/]+\/)?[^/]+/.exec(id)?.[0] ?? id)
    .filter((name) => !isBuiltin(name))
  t.strictSame([...new Set(imported)].toSorted(), Object.keys(dependencies).toSorted())
})

test('keelson/testing, keelson/kube and keelson run work from the npm package', async (t) => {
  await checkNodeExample(t, project)
  t.equal(await run(t, dir, keelson, 'run', '--', keelson, 'put', 'a', 'b'), 'OK\n')
})

test('the examples of the store compile in a strict project, and run', async (t) => {
  cpSync('examples/store', join(project, 'examples'), { recursive: true })
  const compilerOptions = {
    module: 'nodenext',
    strict: true,
    exactOptionalPropertyTypes: true,
    noUncheckedIndexedAccess: true,
  }
  writeFileSync(join(project, 'examples/tsconfig.json'), JSON.stringify({ compilerOptions }))
  const tsc = resolve('node_modules/typescript/bin/tsc')
  t.equal(await run(t, project, 'node', tsc, '--project', 'examples'), '')
  const pathOfExample = (name: string): string => join(project, `examples/${name}.js`)
  await checkClientExamples(t, pathOfExample)
  await checkEmbeddedExample(t, pathOfExample)
})

test('the installed CLI runs from its bundle, even without a code cache', async (t) => {
  const bundle = join(installed, 'dist/bundle')
  const caches = readdirSync(bundle).filter((name) => name.endsWith('.code'))
  for (const name of caches) rmSync(join(bundle, name))
  // The entry point of the unbundled modules.
  rmSync(join(installed, 'dist/src/cli/run.js'))
  t.match(await run(t, dir, join(project, 'node_modules/.bin/keelson'), '--help'), /^Usage:/)
})

const kubectl = find('kubectl')
const skip = kubectl === undefined ? 'kubectl is not on PATH' : (etcdctlMissing() ?? false)

for (let start = 1; start <= STARTS; start++) {
  test(`kubectl and etcdctl work at once after keelson up, start ${start}`, { skip }, async (t) => {
    const backups = temporaryDir(t)
    const started = await up(t, `--backup-to=${backups}`)
    const { kubeconfig, members } = started
    const endpoints = members.map(({ client }) => client)
    const flags = [`--kubeconfig=${kubeconfig}`, `--cache-dir=${temporaryDir(t)}`]
    const [created, put] = await Promise.all([
      run(t, dir, kubectl ?? '', ...flags, 'create', 'configmap', 'a'),
      new Etcdctl(t, endpoints).out(['put', 'greeting', 'hello']),
    ])
    t.strictSame([created, put], ['configmap/a created\n', 'OK\n'])
    if (start > 1) return

    await checkConsole(t, started)
    await until('a backup is taken', () => readdirSync(backups).some((one) => one.endsWith('.db')))
    t.match(await run(t, dir, keelson, 'snapshot', 'list', backups, '--verify'), /keelson-.*\.db/)

    writeFileSync(join(project, 'program.ts'), PROGRAM)
    const tsc = [resolve('node_modules/typescript/bin/tsc'), '--strict', '--module', 'nodenext']
    t.equal(await run(t, project, 'node', ...tsc, 'program.ts'), '', 'a program type-checks')
    t.equal(await run(t, project, 'node', 'program.js', ...endpoints), 'new hello 3\n', 'and runs')
  })
}
