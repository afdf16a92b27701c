import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Node } from '../../kube/api/generated/core.ts'
import { UNINITIALIZED_TAINT } from '../../kube/api/objects/cloud.ts'
import type { PemCertAndKey } from '../../kube/pki/api-certificate-authority.ts'
import type { ApiServerConnectionConfig } from '../../kube/client/access.ts'
import { hasStatus } from '../../kube/client/kube-client.ts'
import { realClock, realRandom, replaceFile } from '../../os/index.ts'
import { kubeLog } from '../../kube/control-plane/process/remote-deps.ts'
import { commandClient, withToken, type DiscoveredApiServer } from '../layout/discovery.ts'
import type { MachineRecord } from '../layout/machine.ts'
import { FILES, writePair } from '../layout/machine-dir.ts'
import { requestCertificate, SigningRefusal } from '../certificates/signing-request.ts'

/** Long enough for the controllers to move to another member, or for an approval by hand. */
const APPROVAL_MS = 300_000

interface EnrollingMachine extends Pick<MachineRecord, 'dir' | 'name' | 'ip'> {
  readonly flags?: Pick<MachineRecord['flags'], 'cloudProvider' | 'taint'>
}

/** Trades the token for the node's client certificate, keeps that, and claims the node's name. */
export async function enrol(
  machine: EnrollingMachine,
  invitation: DiscoveredApiServer,
): Promise<void> {
  const { dir, name } = machine
  const { url, ca } = invitation
  const pair = await withToken(invitation, (access) => firstCertificate(access, name))
  // Kept before the Node exists: from then on, a token cannot get this name again.
  await replaceFile(join(dir, FILES.ca), Buffer.from(ca))
  await writePair(join(dir, FILES.client), pair)
  if (await claimName({ url, ca, credentials: { get: async () => pair } }, machine)) return
  await rm(join(dir, FILES.client))
  throw nameTaken(name)
}

/** Whether the cluster refuses the node's certificate. An unreachable one refuses nothing. */
export function isRefused(url: string, ca: string, pair: PemCertAndKey): Promise<boolean> {
  const { api } = commandClient({ url, ca, credentials: { get: async () => pair } })
  return api.call('GET', '/api').then(
    () => false,
    (error: unknown) => hasStatus(error, 401),
  )
}

async function firstCertificate(
  access: ApiServerConnectionConfig,
  name: string,
): Promise<PemCertAndKey> {
  const deps = {
    client: commandClient(access),
    clock: realClock,
    random: realRandom(),
    log: kubeLog(),
    signal: AbortSignal.timeout(APPROVAL_MS),
  }
  return requestCertificate(deps, name, []).catch((error: unknown) => {
    throw error instanceof SigningRefusal && error.code === 'NodeExists' ? nameTaken(name) : error
  })
}

/** Two machines that ask for one name at the same time both get it signed. This picks one. */
async function claimName(
  access: ApiServerConnectionConfig,
  { name, ip, flags }: EnrollingMachine,
): Promise<boolean> {
  const status = { addresses: [{ type: 'InternalIP', address: ip }] } as const
  // A node may set its taints only when it creates its Node.
  const waiting = flags?.cloudProvider === 'external' ? [UNINITIALIZED_TAINT] : []
  const spec = { taints: [...(flags?.taint ?? []), ...waiting] }
  try {
    await commandClient(access).create(Node, { metadata: { name }, spec, status })
    return true
  } catch (error) {
    if (hasStatus(error, 409)) return false
    throw error
  }
}

function nameTaken(name: string): Error {
  const advice = `pass another --name, or if that machine is gone run keelson machine remove ${name} on a member`
  return new Error(`the name ${name} is taken by a Node of the cluster; ${advice}`)
}
