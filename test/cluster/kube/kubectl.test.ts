import { readFileSync, writeFileSync } from 'node:fs'
import t, { type Test } from 'tap'
import { check, sh } from '../command-steps.ts'
import { startObjects } from './object-client.ts'
import { verbs } from './kubectl-verbs.ts'
import { findKubectls, type Kubectl } from './kubectls.ts'
import { temporaryDir } from '../processes.ts'

// What kubectl's users see, of every kubectl there is: those that KUBECTLS names and that on PATH.
t.setTimeout(900_000)

const PAGE = new URL('../../../../docs/kubernetes.md', import.meta.url)
const TABLE = /^\| kubectl \|.*(\n\|.*)*/m

/** What was done with each verb: `yes`, `no`, or a dash where this kubectl does not have it. */
type Column = Readonly<Record<string, string>>

async function tryAll(t: Test, { minor, env }: Kubectl): Promise<Column> {
  const column: Record<string, string> = {}
  const only = process.env['VERBS']
  for (const [verb, steps] of Object.entries(verbs)) {
    if (only !== undefined && !verb.includes(only)) continue
    const known = steps.filter(({ since = 0 }) => since <= minor)
    await t.test(verb, (t) => {
      const isRight = known.map((one) => check(t, one, env)).every((one) => one)
      column[verb] = known.length === 0 ? '-' : isRight ? 'yes' : 'no'
      t.end()
    })
  }
  return column
}

function table(columns: ReadonlyMap<number, Column>): string {
  const minors = [...columns.keys()]
  const rows = Object.keys(verbs).map((verb) => {
    const cells = minors.map((minor) => columns.get(minor)?.[verb] ?? '-')
    return `| ${[verb, ...cells].join(' | ')} |`
  })
  const head = `| kubectl | ${minors.map((minor) => `1.${minor}`).join(' | ')} |`
  return [head, `| --- |${' --- |'.repeat(minors.length)}`, ...rows].join('\n')
}

t.test('the page has a line for each verb', (t) => {
  const page = readFileSync(PAGE, 'utf8')
  const rows = TABLE.exec(page)?.[0].split('\n') ?? []
  const named = rows.slice(2).map((line) => line.split(' | ', 1)[0]?.slice(2))
  t.same(named, Object.keys(verbs), 'REWRITE=1 makes it anew')
  t.end()
})

void t.test('each kubectl does all that its users do', async (t) => {
  const { kubeconfig } = await startObjects(t)
  const kubectls = findKubectls(temporaryDir(t), kubeconfig)
  if (kubectls.length === 0) {
    await t.test(
      'kubectl',
      { skip: 'none found: install kubernetes-client, or set KUBECTLS' },
      () => undefined,
    )
  }
  const columns = new Map<number, Column>()
  for (const kubectl of kubectls) {
    await t.test(`kubectl 1.${kubectl.minor}`, async (t) => {
      const made = sh(
        'kubectl create ns $NS && kubectl config set-context --current --namespace=$NS',
        kubectl.env,
      )
      t.equal(made.status, 0, String(made.stderr))
      columns.set(kubectl.minor, await tryAll(t, kubectl))
    })
  }
  if (process.env['REWRITE'] === '1') {
    writeFileSync(PAGE, readFileSync(PAGE, 'utf8').replace(TABLE, table(columns)))
  }
})
