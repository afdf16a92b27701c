// What a machine does that has found another one under its name.
import { join } from 'node:path'
import { Event, Node } from '../../kube/api/generated/core.ts'
import { timeText } from '../../kube/api/times.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { realClock, replaceFile, textOrEmpty } from '../../os/index.ts'
import { FILES } from '../layout/machine-dir.ts'
import type { MachineRecord } from '../layout/machine.ts'

/** A machine, and the address of the one that ran first. */
export type DuplicateMachine = Pick<MachineRecord, 'dir' | 'name' | 'ip'> & {
  readonly holderIp: string
}

/**
 * Keeps the machine from starting, and resolves with the cause. Without a mark, it would take over
 * with its outdated data as soon as the other machine reboots.
 */
export async function markClone({ dir, name, holderIp }: DuplicateMachine): Promise<Error> {
  const file = join(dir, FILES.clone)
  const text =
    `another machine already runs as ${name} at ${holderIp}, which happens when a disk is ` +
    'cloned. Either machine may be the copy. If this one is the copy, ' +
    'run keelson reset here and join with a new --name. To use this machine instead, ' +
    `turn the other one off permanently and delete ${file}`
  await replaceFile(file, Buffer.from(`${text}\n`))
  return new Error(text)
}

/** Why the machine stands back, if it does. */
export function cloneCause(dir: string): Error | undefined {
  const text = textOrEmpty(join(dir, FILES.clone)).trim()
  return text === '' ? undefined : new Error(text)
}

/** Warns on the Node. The process is about to end, so the Event cannot wait in a recorder. */
export async function reportClone(client: KubeClient, clone: DuplicateMachine): Promise<void> {
  const { name, ip, holderIp } = clone
  const uid = (await client.get(Node, { name }))?.metadata.uid
  const now = timeText(realClock.wallTime())
  await client.create(Event, {
    metadata: { namespace: 'default', generateName: `${name}-` },
    involvedObject: { apiVersion: 'v1', kind: 'Node', name, uid },
    type: 'Warning',
    reason: 'ClonedMachine',
    message:
      `The machine at ${ip} has the identity of the one at ${holderIp}, and stays out of the ` +
      'cluster. Run keelson reset on the copy, which may be either machine, ' +
      'and join it with another --name.',
    source: { component: 'kubelet', host: name },
    firstTimestamp: now,
    lastTimestamp: now,
    count: 1,
  })
}
