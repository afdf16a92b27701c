import { once } from 'node:events'
import { createServer } from 'node:net'
import { errorText } from '../../../base/index.ts'
import { hasCode } from '../../../os/index.ts'
import { verdictsOf } from '../../../kube/health/finding.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'

/** Whether a TCP port of the machine's address is free. */
export interface PortFact {
  readonly port: number
  readonly error: Error | undefined
}

const { ok, failure } = verdictsOf('ports')

/** The finding where there is no address to listen on. */
export const NO_ADDRESS: HealthFinding = failure(
  'NoDefaultRoute',
  'This host has no default route, so Keelson cannot choose an address for the node.',
  'pass --node-ip with an address of this host',
)

/** Listens on each port for a moment. */
export function gatherPorts(ip: string, ports: readonly number[]): Promise<PortFact[]> {
  const facts = ports.map(async (port) => {
    const server = createServer()
    try {
      await once(server.listen(port, ip), 'listening')
    } catch (error) {
      return { port, error: error as Error }
    }
    await once(server.close(), 'close')
    return { port, error: undefined }
  })
  return Promise.all(facts)
}

/** One failure for each port that is taken, or one for an address that the host lacks. */
export function judgePorts(ip: string, facts: readonly PortFact[]): HealthFinding[] {
  if (facts.some(({ error }) => hasCode(error, 'EADDRNOTAVAIL'))) {
    return [
      failure(
        'AddressMissing',
        `This host does not have the address ${ip}.`,
        'pass --node-ip with an address of this host',
      ),
    ]
  }
  const findings = facts.flatMap(({ port, error }) => {
    if (error === undefined) return []
    const message = `Keelson cannot listen on ${ip}:${port}: ${errorText(error)}`
    return failure(
      'PortUnavailable',
      message,
      `run sudo ss -ltnp 'sport = :${port}', and stop the program that it lists`,
    )
  })
  const free = `The ports that Keelson needs are free on ${ip}: ${facts.map(({ port }) => port).join(', ')}.`
  return findings.length > 0 ? findings : [ok(free)]
}
