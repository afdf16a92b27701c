// `keelson doctor --bundle`: what a bug report needs. It has no Secret, ConfigMap or key file,
// and no pod's spec or log, which often hold passwords.
import { createWriteStream } from 'node:fs'
import { release } from 'node:os'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import { errorText } from '../../base/index.ts'
import { encodeTar } from '../../kube/addons/images/tar-writer.ts'
import { Event, Node, Pod } from '../../kube/api/generated/core.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { runProgram, textOrEmpty } from '../../os/index.ts'
import { ownAccess } from '../certificates/member-credentials.ts'
import { commandClient } from '../layout/discovery.ts'
import { readMemberRecord, readNodeRecord } from '../layout/machine-dir.ts'
import { KEELSON_VERSION } from '../../os/program/version.ts'
import { clientOf, gatherReach } from '../status/joined.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

const PROGRAM_MS = 30_000
const COMMANDS = {
  'journal.txt': 'journalctl --unit keelson --lines 5000 --no-pager --output short-iso',
  'containerd.txt': 'containerd --version',
  'addresses.txt': 'ip -details address',
  'routes.txt': 'ip route show table all',
  'rules.txt': 'ip rule',
  'nftables.txt': 'nft list ruleset',
  'disks.txt': 'df -hl --exclude-type tmpfs --exclude-type overlay',
}
/** What may have found its way into a log or a message all the same. */
const SECRETS = [
  // The agent quotes the hook's command and output.
  /^.*a lifecycle hook failed.*$/gm,
  /-----BEGIN [A-Z ]+KEY-----[^]*?-----END [A-Z ]*-----/g,
  /(?<=:\/\/)[^\s/"]+(?=@)/g,
  /\b[a-z\d]{6}\.[a-z\d]{16}\b/g,
  /\beyJ[\w-]+\.[\w-]+\.[\w-]+/g,
  /(?<=(?:password|secret|token|key)=)[^\s"\\&]+/gi,
]

/** Replaces private keys, tokens, and the passwords in URLs and flags. */
export function redact(text: string): string {
  return SECRETS.reduce((rest, secret) => rest.replace(secret, 'REDACTED'), text)
}

/** Writes a new .tar.gz about the machine in `dir`. A part that fails holds its error. */
export async function writeBundle(
  file: string,
  dir: string,
  findings: readonly HealthFinding[],
): Promise<void> {
  const signal = AbortSignal.timeout(PROGRAM_MS)
  const host = {
    keelson: KEELSON_VERSION,
    node: process.version,
    arch: process.arch,
    kernel: release(),
  }
  const parts: Record<string, unknown> = {
    'doctor.json': findings,
    'versions.json': host,
    'os-release.txt': textOrEmpty('/etc/os-release'),
    'machine.json': readNodeRecord(dir),
    'cluster.json': describeCluster(dir),
  }
  for (const [name, line] of Object.entries(COMMANDS))
    parts[name] = runProgram(line.split(' '), { signal })
  const entries = Object.entries(parts).map(async ([name, part]) => {
    const value = await Promise.resolve(part).catch(errorText)
    const text = name.endsWith('.json') ? JSON.stringify(value ?? null, null, 2) : String(value)
    const bytes = Buffer.from(redact(text))
    return { path: `keelson-bundle/${name}`, size: bytes.length, content: [bytes] }
  })
  const archive = encodeTar(await Promise.all(entries))
  await pipeline(archive, createGzip(), createWriteStream(file, { flags: 'wx', mode: 0o600 }))
}

/** A node that is no member may list only Nodes and its own pods. */
async function describeCluster(dir: string): Promise<object> {
  const [member, node] = await Promise.all([readMemberRecord(dir), readNodeRecord(dir)])
  const client = member
    ? commandClient(await ownAccess(dir, member))
    : node && (await clientOf(dir, await gatherReach(dir, node.rootDir)))
  if (client === undefined) throw new Error('no API server answers')
  return {
    nodes: (await client.list(Node)).items,
    pods: await podsOf(client, member ? '' : `spec.nodeName=${node?.name}`),
    warnings: member && (await warningsOf(client)),
  }
}

async function podsOf(client: KubeClient, fieldSelector: string): Promise<object[]> {
  const { items } = await client.list(Pod, { fieldSelector })
  return items.map(({ metadata: { namespace, name }, spec: { nodeName }, status }) => {
    const containers = status.containerStatuses?.map(({ image, ready, restartCount, state }) => {
      return { image, ready, restartCount, reason: (state?.waiting ?? state?.terminated)?.reason }
    })
    return { namespace, name, nodeName, phase: status.phase, ip: status.podIP, containers }
  })
}

/** The message about a probe quotes the container's output. */
async function warningsOf(client: KubeClient): Promise<object[]> {
  const { items } = await client.list(Event, { fieldSelector: 'type=Warning' })
  return items.map(({ involvedObject, reason, message, count, lastTimestamp }) => {
    return {
      involvedObject,
      reason,
      count,
      lastTimestamp,
      ...(reason !== 'Unhealthy' && { message }),
    }
  })
}
