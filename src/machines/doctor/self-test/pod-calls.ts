// What kubectl logs and kubectl exec do.
import { text } from 'node:stream/consumers'
import { loadPackage } from '../../../base/packages/index.ts'
import type { ObjectName } from '../../../kube/api/objects/resource.ts'
import type { ApiServerConnectionConfig } from '../../../kube/client/access.ts'
import { httpTransport, trustOptions } from '../../../kube/client/http/http-transport.ts'

/** Longer than a resolver takes to give up. */
const CALL_MS = 45_000
const OUTPUT_CHARS_MAX = 300
const STDOUT = 1

/** The log of a pod, or the server's refusal. */
export async function readLog(access: ApiServerConnectionConfig, pod: ObjectName): Promise<string> {
  const path = `${pathOf(pod)}/log?limitBytes=${OUTPUT_CHARS_MAX}`
  const signal = AbortSignal.timeout(CALL_MS)
  const { body } = await httpTransport(access)({ method: 'GET', path, headers: {}, signal })
  return (await text(body)).trim()
}

/** What a command prints in a pod, or else how it has ended. Rejects if the server refuses. */
export async function execIn(
  access: ApiServerConnectionConfig,
  pod: ObjectName,
  command: readonly string[],
): Promise<string> {
  const query = new URLSearchParams({ stdout: 'true' })
  for (const word of command) query.append('command', word)
  const url = `${access.url.replace(/^http/, 'ws')}${pathOf(pod)}/exec?${query.toString()}`
  const { cert, key } = (await access.credentials?.get()) ?? {}
  const options = { ...trustOptions(access), cert, key, headers: {} }
  const socket = new (loadPackage('ws').WebSocket)(url, ['v5.channel.k8s.io'], options)
  const late = setTimeout(() => socket.terminate(), CALL_MS)
  const said = { output: '', status: '' }
  socket.on('message', (data: Buffer) => {
    const part = data[0] === STDOUT ? 'output' : 'status'
    said[part] = (said[part] + data.toString('utf8', 1)).slice(0, OUTPUT_CHARS_MAX)
  })
  await new Promise((resolve, reject) => socket.on('error', reject).once('close', resolve)).finally(
    () => clearTimeout(late),
  )
  return said.output.trim() || said.status || 'no output'
}

function pathOf({ namespace, name }: ObjectName): string {
  return `/api/v1/namespaces/${namespace}/pods/${name}`
}
