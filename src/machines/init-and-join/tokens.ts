import { randomInt } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { UsageError } from '../../base/index.ts'
import { Secret } from '../../kube/api/generated/core.ts'
import {
  BOOTSTRAP_TOKEN_TYPE,
  nodeOfToken,
  tokenExpiry,
  tokenSecretName,
  validToken,
} from '../../kube/api/objects/credentials/bootstrap-token.ts'
import { timeText } from '../../kube/api/times.ts'
import type { ApiServerConnectionConfig } from '../../kube/client/access.ts'
import { hasStatus } from '../../kube/client/kube-client.ts'
import { loadKubeconfig } from '../../kube/client/kubeconfig/index.ts'
import { realClock } from '../../os/index.ts'
import { readRotation } from '../certificates/order.ts'
import { caHashOf, clusterInfoText, commandClient, hasCa } from '../layout/discovery.ts'
import { packBundle, sealBundle } from '../process/key-bundle.ts'
import { FILES, readCa, readMemberRecord, readNodeRecord } from '../layout/machine-dir.ts'
import { rangesOf } from '../process/member-flags.ts'
import { publishRanges } from '../layout/published.ts'
import { publishSettings } from '../settings/stored.ts'
import type { MachineCommandTarget } from '../find-cluster/machine.ts'
import { allowJoins, MEMBER_JOINERS, storeToken } from './token-objects.ts'
import { refuseVoteOnly } from '../layout/machine.ts'

const HOUR_MS = 3_600_000
const LOOPBACK = /^(127\.[\d.]+|localhost|\[::1?\]|0\.0\.0\.0)$/

/** The flags of `keelson token create`. */
export interface TokenCreateFlags extends MachineCommandTarget {
  readonly ttl?: number
  readonly controlPlane?: boolean
  readonly server?: string
  readonly description?: string
  readonly nodeName?: string
}

/** Stores a new token. Resolves with it, and with the command that joins a machine. */
export async function createToken(flags: TokenCreateFlags) {
  const { controlPlane = false, description, nodeName } = flags
  const { ttl = (controlPlane ? 2 : 24) * HOUR_MS } = flags
  if (controlPlane && ttl === 0) {
    throw new UsageError("a token that carries the cluster's keys must expire")
  }
  if (controlPlane && nodeName !== undefined) {
    throw new UsageError("--node-name cannot limit a token that carries the cluster's keys")
  }
  const access = await openAccess(flags)
  const { server, ca } = joinTarget(access, flags.server)
  const caHash = caHashOf(ca)
  const keys = controlPlane ? await sealedKeys(flags.dataDir, caHash) : undefined
  const client = commandClient(access)
  await allowJoins(client, clusterInfoText(server, ca))
  // The member publishes its ranges and settings too, but a new one may not have done so yet.
  const own = await readCa(flags.dataDir).catch(() => undefined)
  const record = own && hasCa(own, caHash) && (await readMemberRecord(flags.dataDir))
  if (own && record && !record.isVoteOnly) {
    const dir = flags.dataDir
    await publishRanges(client, rangesOf(record.given))
    const known = (await readNodeRecord(dir))?.settings
    if (known !== undefined) await publishSettings(client, { dir, ca: own, known })
  }
  const id = randomText(6)
  const secret = randomText(16)
  const expiration = ttl === 0 ? undefined : timeText(realClock.wallTime() + ttl)
  const sealed = keys?.sealed
  await storeToken(client, { id, secret, expiration, description, nodeName, sealedKeys: sealed })
  const token = `${id}.${secret}`
  const forMember = keys === undefined ? '' : ` --control-plane --certificate-key ${keys.key}`
  // zsh takes the brackets of an IPv6 address for a pattern.
  const url = server.includes('[') ? `'${server}'` : server
  const named = nodeName === undefined ? '' : ` --name ${nodeName}`
  const command = `keelson join ${url} --token ${token} --ca-hash ${caHash}${forMember}${named}`
  const expires = expiration ?? null
  return { command, id, token, server, caHash, expires, certificateKey: keys?.key }
}

/** The valid tokens, without their secrets. */
export async function listTokens(flags: MachineCommandTarget) {
  const selection = { namespace: 'kube-system', fieldSelector: `type=${BOOTSTRAP_TOKEN_TYPE}` }
  const { items } = await commandClient(await openAccess(flags)).list(Secret, selection)
  return items.flatMap((stored) => {
    const token = validToken(stored, realClock.wallTime())
    if (token === undefined) return []
    const { id, description, extraGroups } = token
    const expires = tokenExpiry(stored) === Infinity ? null : timeText(tokenExpiry(stored))
    const controlPlane = extraGroups.includes(MEMBER_JOINERS)
    return [{ id, expires, controlPlane, nodeName: nodeOfToken(extraGroups), description }]
  })
}

/** Resolves with the ids of the tokens that were deleted, and of those that do not exist. */
export async function deleteTokens(given: readonly string[], flags: MachineCommandTarget) {
  if (!given.every((text) => /^[a-z0-9]{6}(\.[a-z0-9]{16})?$/.test(text))) {
    throw new UsageError('expected a join token, or its first six characters')
  }
  const client = commandClient(await openAccess(flags))
  const deleted: string[] = []
  const missing: string[] = []
  for (const id of new Set(given.map((text) => text.slice(0, 6)))) {
    try {
      await client.delete(Secret, tokenSecretName(id))
      deleted.push(id)
    } catch (error) {
      if (!hasStatus(error, 404)) throw error
      missing.push(id)
    }
  }
  return { deleted, missing }
}

/** The administrator's access on a member, unless a kubeconfig names the cluster. */
export async function openAccess(target: MachineCommandTarget): Promise<ApiServerConnectionConfig> {
  const { kubeconfig, context, dataDir, usesKubeconfig } = target
  if (usesKubeconfig) return loadKubeconfig({ file: kubeconfig, context, env: process.env })
  const own = join(dataDir, FILES.kubeconfig)
  const file = existsSync(own) ? own : undefined
  if (file === undefined && existsSync(join(dataDir, FILES.member))) {
    refuseVoteOnly(await readMemberRecord(dataDir))
  }
  return loadKubeconfig({ file, context, env: process.env })
}

function joinTarget(
  { url, ca }: ApiServerConnectionConfig,
  given: string | undefined,
): { readonly server: string; readonly ca: string } {
  if (!url.startsWith('https:') || ca === undefined) {
    throw new Error("machines join only over https, and the kubeconfig must have the cluster's CA")
  }
  if (given === undefined && LOOPBACK.test(new URL(url).hostname)) {
    const advice = 'pass --server, or start the cluster with keelson init'
    throw new Error(`other machines cannot reach ${url}; ${advice}`)
  }
  return { server: given ?? url, ca }
}

async function sealedKeys(dir: string, caHash: string): Promise<ReturnType<typeof sealBundle>> {
  const record = await readMemberRecord(dir)
  const ca = await readCa(dir)
  if (record === undefined || ca === undefined) {
    const advice = 'members can join only a cluster that keelson init has started'
    throw new Error(
      `${dir} holds no member of the store; ` +
        `run this command on a machine that is a member; ${advice}`,
    )
  }
  // It lacks the settings of the control plane, which a new member inherits.
  refuseVoteOnly(record)
  if (!hasCa(ca, caHash))
    throw new Error(
      `${dir} and the kubeconfig belong to different clusters; pass this cluster's --kubeconfig`,
    )
  if ((await readRotation(dir))?.keys !== undefined) {
    const advice = 'run keelson certificate rotate, and then again with --finish'
    throw new Error(`no member can join while the keys are being replaced; ${advice}`)
  }
  return sealBundle(await packBundle(dir, record))
}

function randomText(length: number): string {
  return Array.from({ length }, () => randomInt(36).toString(36)).join('')
}
