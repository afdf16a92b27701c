import { readdir } from 'node:fs/promises'
import {
  DISK,
  type ChaosHost,
  type ChaosHostProcess,
} from '../../../../src/verify/chaos/machines/chaos-host.ts'
import { PROBE_SIGNAL } from '../../../../src/verify/chaos/soak/probe.ts'
import { PROBE_FILE, type Reading } from './probe-file.ts'

/** Figures by their names. */
export type Gauges = Readonly<Record<string, number>>

const STORE = `${DISK}/machine/store`
const LOG_FILES = '*/log/*'
const LOG_VALUES = `${LOG_FILES}.val`

/** Shell commands that print one figure of a machine each. */
const OF_MACHINE = {
  'lines of nft': 'nft --stateless list ruleset | wc -l',
  // One of these takes about eighty rounds to fill, and is freed whole. Its size would be a ramp.
  'value files of the log': `find ${STORE} -path '${LOG_VALUES}' | wc -l`,
  'tables of the log, KB': `du -sk --exclude='${LOG_VALUES}' $(find ${STORE} -type d -name log)`,
  'rest of the store, KB': `du -sk --exclude='${LOG_FILES}' ${STORE} | cut -f1`,
  'other disk, KB': `du -skxc --exclude=${STORE} ${DISK} /var/lib/cni /var/log/pods | tail -1`,
}

const AWAIT_READING = `timeout 30 sh -c 'until [ -e "$0" ]; do sleep 0.05; done' ${PROBE_FILE}
cat ${PROBE_FILE}
rm ${PROBE_FILE}`

/** Reads the figures of a machine, and of each process of Keelson on it. */
export async function gaugesOf(host: ChaosHost): Promise<Gauges> {
  const gauges: Record<string, number> = {}
  for (const one of await host.processes()) {
    if (one.program === undefined) continue
    for (const [name, value] of Object.entries(await ofProcess(host, one))) {
      gauges[`${host.name} ${one.program}: ${name}`] = value
    }
  }
  for (const [name, command] of Object.entries(OF_MACHINE)) {
    gauges[`${host.name}: ${name}`] = Number.parseInt(await host.shell(command), 10)
  }
  return gauges
}

async function ofProcess(host: ChaosHost, { pid, program }: ChaosHostProcess): Promise<Gauges> {
  const descriptors = (await readdir(`/proc/${pid}/fd`)).length
  if (program === 'containerd') return { descriptors }
  process.kill(pid, PROBE_SIGNAL)
  const { heapBytes, timers } = JSON.parse(await host.shell(AWAIT_READING)) as Reading
  return { 'heap, KB': Math.round(heapBytes / 1024), descriptors, timers }
}
