// Asks the views of health on a machine, in the way that a user would.
import { text } from 'node:stream/consumers'
import type { WhyReport } from '../../../../kube/insight/why/index.ts'
import type { ApiServerConnectionConfig } from '../../../../kube/client/access.ts'
import { httpTransport } from '../../../../kube/client/http/http-transport.ts'
import { isFault } from '../../../../kube/health/finding.ts'
import { MAIN } from '../../../../os/program/program-path.ts'
import { DISK, type ChaosHost } from '../chaos-host.ts'
import { consoleSurvey } from './console.ts'
import type { DisplayedFinding, HealthViewFindings } from './judge.ts'
import type { HealthFinding } from '../../../../base/health/finding.ts'

const SCRAPE_MS = 4000
const SERIES =
  /^keelson_finding\{code="(\w+)",level="\w+",kind="(\w*)",namespace="(.*?)",name="(.*?)"\}/gm
/** The other checks of `doctor` are about the host that runs the lab, such as its swap. */
const CHECKS_OF_CLUSTER = new Set(['members', 'quorum', 'machines', 'node', 'certificates'])

/** The findings of `keelson status` or `keelson doctor`. */
export async function findingsOf(
  host: ChaosHost,
  command: 'status' | 'doctor',
): Promise<readonly HealthFinding[]> {
  return ((await outputOf(host, command)) as { findings: readonly HealthFinding[] }).findings
}

/** Asks all views at once. The metrics come from each of the `servers` that answers. */
export async function readViews(
  host: ChaosHost,
  servers: readonly ApiServerConnectionConfig[],
): Promise<HealthViewFindings> {
  const [status, doctor, why, survey, scrapes] = await Promise.all([
    findingsOf(host, 'status'),
    findingsOf(host, 'doctor'),
    outputOf(host, 'why', '-A'),
    consoleSurvey(host),
    Promise.all(servers.map((server) => scrape(server).catch(() => undefined))),
  ])
  const hasQuorum = status.every(({ code }) => code !== 'QuorumLost')
  if (hasQuorum && !scrapes.some(Boolean)) throw new Error('no API server has given its metrics')
  return {
    status,
    why: shownIn(why as WhyReport),
    console: shownIn(survey as WhyReport),
    doctor: doctor.filter(isFault).filter((one) => one.subject || CHECKS_OF_CLUSTER.has(one.check)),
    metrics: scrapes.flatMap((shown) => shown ?? []),
  }
}

/** A command with a finding exits with a status, so only a lack of output is an error. */
async function outputOf(host: ChaosHost, ...args: readonly string[]): Promise<unknown> {
  const script = `KUBECONFIG=${DISK}/machine/admin.kubeconfig "$@" --output=json | grep .`
  return JSON.parse(await host.shell(script, process.execPath, MAIN, ...args))
}

/** The workloads call a port that a policy closes, on purpose. */
function shownIn({ findings = [] }: Pick<WhyReport, 'findings'>): readonly DisplayedFinding[] {
  return findings
    .filter(({ code }) => code !== 'IngressDenied')
    .map(({ code, subject, message }) => ({ code, subject, message }))
}

async function scrape(server: ApiServerConnectionConfig): Promise<readonly DisplayedFinding[]> {
  const signal = AbortSignal.timeout(SCRAPE_MS)
  const request = { method: 'GET', path: '/metrics', headers: {}, signal }
  const { status, body } = await httpTransport(server)(request)
  if (status !== 200) throw new Error(`the metrics are refused: ${await text(body)}`)
  return Array.from((await text(body)).matchAll(SERIES), (match) => {
    const [, code = '', kind = '', namespace, name = ''] = match
    return { code, subject: { kind, namespace, name } }
  })
}
