import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { test } from 'tap'

// Rules of the tree that neither the compiler nor the linter checks.

const sources = files('src')
const tests = files('test')

/** The top-level folders of src/. Each imports only from those before it. */
const LAYERS = [
  'base',
  'os',
  'proto',
  'rpc',
  'client',
  'store',
  'kube',
  'console',
  'machines',
  'local',
  'verify',
  'cli',
]

/** The others are imported file by file, so that a process loads only what it runs. */
const SEALED = [
  'proto',
  'rpc',
  'client',
  'store/raft/core',
  'store/raft/log',
  'store/raft/transport',
  'store/state',
  'store/member',
  'store/server',
  'store/backup/archive',
  'store/backup/changes',
  'store/backup/schedule',
  'store/embed',
]

/** Folders without clock, randomness, I/O or promises. */
const PURE = ['src/store/raft/core/', 'src/store/state/', 'src/store/snapshot/bolt/']
const MESSAGE_TYPES = 'src/proto/generated/messages.ts'

test('each top-level folder of src/ imports only from lower layers', (t) => {
  t.strictSame([...new Set(sources.map(layerOf))].toSorted(), LAYERS.toSorted())
  const upward = edges().filter(
    ([file, target]) => LAYERS.indexOf(layerOf(target)) > LAYERS.indexOf(layerOf(file)),
  )
  t.strictSame(upward, [])
  t.end()
})

/** The parts of a folder, as its index.ts lists them. */
function partsOf(folder: string): string[] {
  const index = readFileSync(`${folder}/index.ts`, 'utf8')
  return [...index.matchAll(/^ \* - ([\w.-]+?)\/?:/gm)].map(([, name = '']) => name)
}

for (const folder of ['src/store', 'src/store/member', 'src/kube', 'src/console', 'src/verify']) {
  test(`the parts of ${folder} import in the order of its index.ts`, (t) => {
    const order = partsOf(folder)
    const isPart = (file: string) => file.startsWith(`${folder}/`) && file !== `${folder}/index.ts`
    const partOf = (file: string) => relative(folder, file).split('/')[0] ?? ''
    t.strictSame(order.toSorted(), [...new Set(sources.filter(isPart).map(partOf))].toSorted())
    const upward = edges()
      .filter((edge) => edge.every(isPart))
      .filter(([file, target]) => order.indexOf(partOf(target)) > order.indexOf(partOf(file)))
    t.strictSame(upward, [])
    t.end()
  })
}

test('the index.ts of machines/ and of local/ names each of its folders', (t) => {
  for (const folder of ['src/machines', 'src/local']) {
    const names = readdirSync(folder).filter((name) => name !== 'index.ts')
    t.strictSame(partsOf(folder).toSorted(), names.toSorted())
  }
  t.end()
})

test('a sealed folder is imported only through an index.ts', (t) => {
  const sealedOf = (file: string) => SEALED.find((folder) => file.startsWith(`src/${folder}/`))
  const direct = edges().filter(
    ([file, target]) =>
      ![undefined, sealedOf(file)].includes(sealedOf(target)) &&
      !target.endsWith('/index.ts') &&
      target !== MESSAGE_TYPES,
  )
  t.strictSame(direct, [])
  t.end()
})

test('pure source folders are synchronous, and import only base and pure code', (t) => {
  for (const file of sources.filter((name) => PURE.some((folder) => name.startsWith(folder)))) {
    const impure = imports(file).filter(
      (target) => !['src/base/', MESSAGE_TYPES, ...PURE].some((start) => target.startsWith(start)),
    )
    t.strictSame(impure, [], `${file} imports only pure code`)
    t.notMatch(readFileSync(file, 'utf8'), /\basync\b|\bawait\b/, `${file} is synchronous`)
  }
  t.end()
})

test('src/ has no import cycle, even through type imports', (t) => {
  const targets = new Map(sources.map((file) => [file, imports(file)]))
  const visited = new Set<string>()
  const cycles: string[][] = []
  const visit = (file: string, path: string[]) => {
    if (path.includes(file)) cycles.push(path.slice(path.indexOf(file)))
    if (visited.has(file)) return
    visited.add(file)
    for (const target of targets.get(file) ?? []) visit(target, [...path, file])
  }
  for (const file of sources) visit(file, [])
  t.strictSame(cycles, [])
  t.end()
})

test('the benchmark imports the harness of the tests, and only its own tests import it', (t) => {
  const isBenchmark = (file: string) => /^test\/(e2e\/|soak\/)?bench\//.test(file)
  t.strictSame(
    tests.filter((file) => !isBenchmark(file) && imports(file).some(isBenchmark)),
    [],
  )
  t.end()
})

test('the folders of test/ mirror src/, apart from a few that docs/testing.md names', (t) => {
  const others = readdirSync('test', { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && !LAYERS.includes(entry.name))
    .map(({ name }) => `${name}/`)
  const page = readFileSync('docs/testing.md', 'utf8')
  t.strictSame(
    others.filter((folder) => !page.includes(`test/${folder}`)),
    [],
  )
  t.end()
})

test('a test outside e2e/ and soak/ starts no member, cluster or machine', (t) => {
  const needsProcesses =
    /^test\/(e2e\/|soak\/|harness\/(index|up|machines|run-keelson)\.ts|harness\/store\/)/
  const quick = tests.filter((file) => !/^test\/(e2e|soak|bench|harness)\//.test(file))
  t.strictSame(
    quick
      .filter((file) => file.endsWith('.test.ts'))
      .flatMap((file) =>
        imports(file)
          .filter((target) => needsProcesses.test(target))
          .map((target) => `${file}: ${target}`),
      ),
    [],
  )
  t.end()
})

test('the store and its tests without processes need nothing of the other half', (t) => {
  const isOfStore = (file: string) => /^(src|test)\/(base|os|proto|rpc|client|store)\//.test(file)
  const needed = new Set([...sources, ...tests].filter(isOfStore))
  const crossings: string[] = []
  for (const file of needed) {
    for (const target of imports(file).filter((path) => /^(src|test)\/.*\.tsx?$/.test(path))) {
      if (/^src\/(kube|machines|local)\//.test(target)) crossings.push(`${file}: ${target}`)
      else if (existsSync(target)) needed.add(target)
    }
  }
  t.ok(needed.has('src/verify/sim/sim-world.ts'), 'imports are followed through the simulator')
  t.strictSame(crossings, [])
  t.end()
})

test('the harness imports no test and no helper of a single subject', (t) => {
  const isHarness = (file: string) => file.startsWith('test/harness/')
  const targets = tests.filter(isHarness).flatMap(imports)
  t.strictSame(
    targets.filter((target) => target.startsWith('test/') && !isHarness(target)),
    [],
  )
  t.end()
})

test('no source or test folder holds more than 32 TypeScript files', (t) => {
  const counts = new Map<string, number>()
  for (const file of [...sources, ...tests]) {
    counts.set(dirname(file), (counts.get(dirname(file)) ?? 0) + 1)
  }
  const crowded = [...counts].filter(([, count]) => count > 32)
  t.strictSame(crowded, [])
  t.end()
})

test('only src/rpc/grpc-js/ imports the @grpc packages', (t) => {
  for (const file of sources.filter((name) => !name.startsWith('src/rpc/grpc-js/'))) {
    const known = imports(file).filter((target) => target.startsWith('@grpc/'))
    if (known.length > 0) t.fail(`${file} imports ${known.join()}`)
  }
  t.pass('every file was looked at')
  t.end()
})

test('only src/cli, src/verify and the help of ctl import the command-line parser', (t) => {
  const parsers = sources.filter((file) => imports(file).includes('commander'))
  t.strictSame(
    parsers.filter((file) => !['cli', 'verify'].includes(layerOf(file))),
    ['src/store/ctl/args/help.ts'],
  )
  t.end()
})

test('the CLI does not load the X.509 library at startup', (t) => {
  const loaded = new Set(['src/cli/program.ts'])
  for (const file of loaded) {
    if (file.startsWith('src/')) for (const target of loads(file)) loaded.add(target)
  }
  t.ok(loaded.has('src/cli/commands/up.ts'))
  t.notOk(loaded.has('@peculiar/x509'))
  t.end()
})

test('ARCHITECTURE.md names every top-level folder', (t) => {
  const architecture = readFileSync('ARCHITECTURE.md', 'utf8')
  for (const layer of LAYERS) t.match(architecture, `src/${layer}/`)
  t.end()
})

test('every source file is imported somewhere or is an entry point', (t) => {
  const used = new Set([...sources, ...tests].flatMap(imports))
  // Started by their path, not imported.
  const programs = /(^|\/)(index|main|generate|generator|shifted-clock)\.tsx?$/
  for (const file of sources) {
    if (!programs.test(file) && !used.has(file)) t.fail(`nothing imports ${file}`)
  }
  t.pass('every file was looked at')
  t.end()
})

test('only four known files in the repository mention a PEM private key', (t) => {
  const head = ['PRIVATE', 'KEY'].join(' ')
  // The recordings of old releases have the keys of their throwaway clusters.
  const words = [head, '--', ':!test/fixtures/releases']
  const found = spawnSync('git', ['grep', '--files-with-matches', '--untracked', ...words], {
    encoding: 'utf8',
  })
  t.equal(found.error, undefined)
  t.strictSame(found.stdout.split('\n').filter(Boolean), [
    // All but the harness's name the type of a PEM block, and hold no key.
    'src/base/pki/certificates.ts',
    'src/kube/apiserver/validation/kinds/core/warnings.ts',
    'test/harness/certificates.ts',
    'test/kube/differential/cases/core/secrets.ts',
  ])
  t.end()
})

test('API validation rules use typed fields, not the untyped JSON helpers', (t) => {
  const rules = sources.filter((file) => file.includes('/apiserver/validation/kinds/'))
  t.ok(rules.length > 40)
  t.strictSame(
    rules.filter((file) => imports(file).includes('src/kube/api/json.ts')),
    [],
  )
  t.end()
})

test('files have kebab-case names, lines within 100 columns and no to-do markers', (t) => {
  const faults: string[] = []
  for (const file of [...sources, ...tests]) {
    const name = file.split('/').at(-1) ?? ''
    if (!/^[a-z0-9-]+(\.test|\.record)?\.tsx?$/.test(name))
      faults.push(`${file} is not in kebab-case`)
    if (/^(utils|helpers|common)\.ts$/.test(name)) faults.push(`${file} has a vague name`)
    const lines = readFileSync(file, 'utf8').split('\n')
    // A template cannot be broken without changing what it says, nor can Kubernetes' tables.
    const isTemplate = (line: string): boolean => line.includes('`') && !/^\s*[/*]/.test(line)
    // The formatter keeps a test's title on the line of its call, and a single import on one line.
    const isTitle = (line: string): boolean => /^\s*(void |await )?test\(/.test(line)
    const isImport = (line: string): boolean => line.startsWith('import ')
    const long = lines.findIndex(
      (line) => line.length > 100 && !isTemplate(line) && !isTitle(line) && !isImport(line),
    )
    if (long >= 0 && !file.startsWith('src/kube/api/generat'))
      t.fail(`${file}:${long + 1} is over 100 wide`)
    // Spelled apart, so that this line is not one of them.
    const words = [
      ['TO', 'DO'],
      ['FIX', 'ME'],
      ['XX', 'X'],
      ['HA', 'CK'],
    ].map((two) => two.join(''))
    const banned = new RegExp(`\\b(${words.join('|')})\\b`)
    if (banned.test(lines.join('\n'))) faults.push(`${file} leaves work for later`)
  }
  t.strictSame(faults, [])
  t.end()
})

test("the source uses nothing that the release's Node from conda-forge lacks", (t) => {
  const lacking = /\bTemporal\.|\bzlib\.crc32c\(/
  t.strictSame(
    sources.filter((file) => lacking.test(readFileSync(file, 'utf8'))),
    [],
  )
  t.end()
})

test('a file that is mostly one exported class has the name of that class', (t) => {
  const misnamed = sources
    .filter((file) => !/\/(index|main)\.tsx?$/.test(file))
    .flatMap((file) => {
      const text = readFileSync(file, 'utf8')
      return [...text.matchAll(/^export (?:abstract )?class (\w+).*?(?:\{\}\n|^\})/gms)]
        .filter(([body]) => body.length > 0.6 * text.length)
        .filter(
          ([, name = '']) =>
            basename(file).split('.')[0]?.replaceAll('-', '') !== name.toLowerCase(),
        )
        .map(([, name]) => `${file}: ${name}`)
    })
  t.strictSame(misnamed, [])
  t.end()
})

function files(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((name) => join(folder, name))
    .filter((name) => /\.tsx?$/.test(name))
    .toSorted()
}

function layerOf(file: string): string {
  return file.split('/')[1] ?? ''
}

/** Every import of one source file by another, including imports of types. */
function edges(): [file: string, target: string][] {
  return sources.flatMap((file) =>
    imports(file)
      .filter((target) => sources.includes(target))
      .map((target): [string, string] => [file, target]),
  )
}

/** What comes with a file at once: neither types nor what it imports where it needs it. */
function loads(file: string): string[] {
  const text = readFileSync(file, 'utf8')
  const found = [...text.matchAll(/^(?:import|export) (?!type )[^']*? from '([^']+)'/gm)]
  return found.map(([, target = '']) => pathOf(file, target))
}

/** What a file imports: repository paths for relative ones, else the name as it stands. */
function imports(file: string): string[] {
  const text = readFileSync(file, 'utf8')
  const found = [...text.matchAll(/\b(?:from|import)\s*\(?\s*'([^']+)'/g)]
  return found.map(([, target = '']) => pathOf(file, target))
}

function pathOf(file: string, target: string): string {
  return target.startsWith('.') ? relative('.', resolve(dirname(file), target)) : target
}
