import { ApiRefusal } from '../../client/api-client.ts'
import { groupResource } from '../../client/discovery.ts'
import { KubeClient, type KubeClientRequests } from '../../client/kube-client.ts'
import { survey, WhyError, type WhyScanFinding } from '../why/index.ts'
import type { PlanClusterObjectsCopy, PlanCopiedResourceObjects } from './copy.ts'
import type { PlanSandbox } from './sandbox/sandbox.ts'

const PATH = /^\/(?:api|apis\/([^/]+))\/[^/]+\/(?:namespaces\/([^/?]+)\/)?([^/?]+)/

/** All that `keelson why` finds in a sandbox, as far as the user may read the real cluster. */
export async function askWhy(
  { client, clock }: PlanSandbox,
  copy: PlanClusterObjectsCopy,
  now: number,
): Promise<readonly WhyScanFinding[]> {
  const asUser = new KubeClient(refusingUncopied(client.api, copy))
  const isWhole = [...copy.partial].every((name) => name === 'secrets.')
  const all: WhyScanFinding[] = []
  for (const namespace of isWhole ? [undefined] : copy.own) {
    try {
      const { findings = [] } = await clock.run(survey(asUser, { namespace }, { now }))
      // A plan has its own list of what it could not read.
      all.push(...findings.filter(({ code }) => code !== 'NotChecked'))
    } catch (error) {
      // The change creates or deletes this namespace.
      if (!(error instanceof WhyError)) throw error
    }
  }
  return all
}

/** What the copy lacks may well exist, and `why` never takes "forbidden" for "absent". */
function refusingUncopied(
  api: KubeClientRequests,
  { parts, unread, partial }: PlanClusterObjectsCopy,
): KubeClientRequests {
  const check = (path: string): void => {
    const [, group = '', namespace, plural] = PATH.exec(path) ?? []
    const name = `${plural}.${group}`
    const isRead = ({ resource, namespaces }: PlanCopiedResourceObjects): boolean =>
      groupResource(resource) === name && namespaces?.includes(namespace ?? '') === true
    if (unread.has(name) || (partial.has(name) && !parts.some(isRead))) {
      throw new ApiRefusal('Forbidden', `the plan's copy of the cluster lacks ${name}`, 403)
    }
  }
  return {
    call: async (method, path) => {
      check(path)
      return api.call(method, path)
    },
    watch: (path, ...rest) => {
      check(path)
      return api.watch(path, ...rest)
    },
  }
}
