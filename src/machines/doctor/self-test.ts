import { errorText } from '../../base/index.ts'
import { Node } from '../../kube/api/generated/core.ts'
import { CriClient, hasStatus } from '../../kube/node/cri/cri-client.ts'
import { ownAccess } from '../certificates/member-credentials.ts'
import { readMemberRecord, readNodeRecord } from '../layout/machine-dir.ts'
import { troublesOf } from '../../kube/health/nodes.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { clientOf, gatherReach } from '../status/joined.ts'
import { prove } from './self-test/prove.ts'
import { askMember } from './self-test/request.ts'
import { checkServingRequest } from './serving-request.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

/** A registry that says that it lacks this tag answers, and nothing is downloaded. */
const ABSENT_IMAGE = 'docker.io/library/busybox:keelson-doctor'
const PULL_MS = 15_000

/** Tries pods for the machine in `dir`. Only a member can try those of the whole cluster. */
export async function proveMachine(
  dir: string,
  scope: 'node' | 'cluster',
): Promise<HealthFinding[]> {
  const [member, node] = await Promise.all([readMemberRecord(dir), readNodeRecord(dir)])
  const client = node && (await clientOf(dir, await gatherReach(dir, node.rootDir)))
  const { failure } = verdictsOf('pods')
  if (node === undefined || client === undefined) {
    return [
      failure(
        'ApiUnreachable',
        'The self-test cannot run, because no API server answers.',
        'start Keelson on the members',
      ),
    ]
  }
  const { name } = node
  const pending = !member && (await checkServingRequest(client, dir, name).catch(() => undefined))
  if (pending) return [pending]
  const trying = member
    ? prove(await ownAccess(dir, member), scope === 'node' ? name : undefined)
    : askMember(client, name)
  const [findings, registry] = await Promise.all([
    trying.catch((error: unknown) => [
      failure(
        'SelfTestFailed',
        `The self-test could not finish: ${errorText(error)}`,
        'run keelson status',
      ),
    ]),
    checkRegistry(node.runtimeEndpoint),
  ])
  const hasFailed = scope === 'node' && findings.some(({ level }) => level === 'failure')
  const own = hasFailed ? await client.get(Node, { name }).catch(() => undefined) : undefined
  return [...findings, ...(own ? troublesOf(own) : []), registry]
}

/** containerd asks, so that its mirrors, proxy and CAs count. */
async function checkRegistry(socket: string): Promise<HealthFinding> {
  const { ok, warning } = verdictsOf('registry')
  const cri = new CriClient(socket)
  try {
    await cri.call('PullImage', { image: { image: ABSENT_IMAGE } }, { timeoutMs: PULL_MS })
  } catch (error) {
    if (!hasStatus(error, 'NotFound')) {
      const cause = errorText(error).replace(/^[^]*": /, '')
      const remedy = `give this machine --https-proxy or --registry-mirror, or load images with keelson image load`
      return warning(
        'RegistryUnreachable',
        `This node cannot reach the registry docker.io: ${cause}`,
        remedy,
      )
    }
  } finally {
    cri.close()
  }
  return ok('This node can reach the registry docker.io or its mirror.')
}
