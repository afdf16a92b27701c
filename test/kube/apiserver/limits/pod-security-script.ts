import { BY_VERSION, podOf, VARIANTS, type Variant } from './pod-security-pods.ts'
import type { Run, Script } from './script.ts'

const SPACES = '/api/v1/namespaces'
const STANDARDS = [
  'baseline latest',
  'baseline v1.18',
  'restricted latest',
  'restricted v1.18',
  'restricted v1.24',
]
/** The versions on both sides of each change of a rule. */
const VERSIONS = [0, 7, 8, 18, 19, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31, 32, 33, 34, 99]
const HOSTLY: Variant = { spec: { hostPID: true } }
const ROOTED: Variant = { own: { runAsUser: 0 } }

/** Namespace labels, given without their prefix. */
export function labelsOf(short: Readonly<Record<string, string>>): Record<string, string> {
  const entries = Object.entries(short)
  return Object.fromEntries(entries.map(([key, to]) => [`pod-security.kubernetes.io/${key}`, to]))
}

async function table(run: Run, standard: string, variants: typeof VARIANTS): Promise<void> {
  const [enforce = '', version = ''] = standard.split(' ')
  const labels = labelsOf({ enforce, 'enforce-version': version })
  const home = await run.namespace(`table-${run.lines.length}`, labels)
  for (const [title, variant] of Object.entries(variants)) {
    await run.post(`${standard}: ${title}`, `${home}/pods?dryRun=All`, podOf(variant, 'p'))
  }
}

async function modes(run: Run): Promise<void> {
  const policies = [
    { enforce: 'privileged' },
    { warn: 'baseline' },
    { audit: 'restricted' },
    { enforce: 'baseline', warn: 'restricted', 'warn-version': 'v1.30' },
    { enforce: 'restricted', 'enforce-version': 'v1.25' },
    { enforce: 'restricted', 'warn-version': 'v1.22' },
    { enforce: 'restricted', warn: 'privileged' },
  ]
  for (const [at, policy] of policies.entries()) {
    const home = await run.namespace(`mode-${at}`, labelsOf(policy))
    for (const [name, variant] of Object.entries({ hostly: HOSTLY, rooted: ROOTED })) {
      const title = `${Object.entries(policy).flat().join(' ')}: ${name}`
      await run.post(`${title} pod`, `${home}/pods`, podOf(variant, name))
      const template = { metadata: { name }, template: podOf(variant) }
      await run.post(`${title} template`, `${home}/podtemplates`, template)
    }
  }
}

async function workloads(run: Run): Promise<void> {
  const home = await run.namespace('workloads', labelsOf({ enforce: 'baseline' }))
  const metadata = { name: 'w' }
  const template = podOf(HOSTLY)
  const apps = '/apis/apps/v1/namespaces/workloads'
  const spec = { selector: { matchLabels: { app: 'a' } }, template }
  for (const plural of ['deployments', 'replicasets', 'statefulsets', 'daemonsets']) {
    await run.post(plural, `${apps}/${plural}`, { metadata, spec })
  }
  await run.post('controllers', `${home}/replicationcontrollers`, { metadata, spec: { template } })
  const batch = '/apis/batch/v1/namespaces/workloads'
  const job = { template: podOf({ spec: { hostIPC: true, restartPolicy: 'Never' } }) }
  await run.post('jobs', `${batch}/jobs`, { metadata, spec: job })
  const cron = { schedule: '@daily', jobTemplate: { spec: job } }
  await run.post('cronjobs', `${batch}/cronjobs`, { metadata, spec: cron })
  await run.patch('a changed workload', `${apps}/deployments/w`, { spec: { replicas: 2 } })
  await run.patch('its scale', `${apps}/deployments/w/scale`, { spec: { replicas: 3 } })
}

async function namespaceLabels(run: Run): Promise<void> {
  const home = await run.namespace('labelled')
  const policies = [
    { enforce: 'strict' },
    { enforce: '' },
    { warn: 'Baseline', 'audit-version': '1.25' },
    { 'enforce-version': 'v1.025' },
    { 'warn-version': 'v2.0' },
    { unknown: 'x' },
  ]
  for (const policy of policies) {
    const labels = labelsOf(policy)
    const title = `labels ${Object.entries(policy).flat().join(' ')}`
    await run.post(`new ${title}`, `${SPACES}?dryRun=All`, { metadata: { name: 'n', labels } })
    await run.patch(`changed ${title}`, home, { metadata: { labels } })
  }
}

async function existingPods(run: Run): Promise<void> {
  const home = await run.namespace('existing')
  const pods = { h3: HOSTLY, h1: HOSTLY, h2: HOSTLY, r2: ROOTED, r1: ROOTED, fine: {} }
  for (const [name, variant] of Object.entries({ ...pods, both: { ...HOSTLY, ...ROOTED } })) {
    await run.caller.must('POST', `${home}/pods`, podOf(variant, name))
  }
  const label = async (title: string, query: string, to: Record<string, string>): Promise<void> => {
    await run.settle()
    await run.patch(title, home + query, { metadata: { labels: labelsOf(to) } })
  }
  await label('a stricter level, as a dry run', '?dryRun=All', { enforce: 'baseline' })
  await label('a level that only warns', '', { warn: 'restricted' })
  await label('a stricter level', '', { enforce: 'restricted' })
  await label('the same level', '', { enforce: 'restricted', audit: 'baseline' })
  await label('a looser level', '', { enforce: 'baseline' })
  await label('another version', '', { 'enforce-version': 'v1.30' })
  await run.settle()
  await updates(run, `${home}/pods`)
}

async function updates(run: Run, pods: string): Promise<void> {
  await run.patch('a label of a violating pod', `${pods}/h1`, { metadata: { labels: { b: 'c' } } })
  await run.patch('its deadline', `${pods}/h1`, { spec: { activeDeadlineSeconds: 9 } })
  await run.patch('its status', `${pods}/h1/status`, { status: { message: 'm' } })
  await run.patch('its image', `${pods}/h1`, podOf({ ...HOSTLY, first: { image: 'j' } }))
  await run.patch('an image that warns', `${pods}/r1`, podOf({ ...ROOTED, first: { image: 'j' } }))
  const debug = (title: string, name: string, securityContext: object): Promise<void> => {
    const ephemeralContainers = [{ name: 'debug', image: 'i', securityContext }]
    return run.patch(title, `${pods}/${name}/ephemeralcontainers`, {
      spec: { ephemeralContainers },
    })
  }
  await debug('a privileged ephemeral container', 'fine', { privileged: true })
  await debug('a plain ephemeral container', 'fine', {})
  await debug('a plain one in a violating pod', 'h2', {})
}

/** Pods by level and version, the three modes, workloads, namespace labels and updates. */
export const podSecurityScript: Script = async (run) => {
  for (const standard of STANDARDS) await table(run, standard, VARIANTS)
  for (const minor of VERSIONS) await table(run, `restricted v1.${minor}`, BY_VERSION)
  for (const part of [modes, workloads, namespaceLabels, existingPods]) await part(run)
}
