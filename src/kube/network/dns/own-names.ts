// The names of the node's machine. Pure.
import type { Question } from 'dns-packet'
import { isLoopback } from '../../../base/net/addresses.ts'
import type { DnsResponseContent } from './resolve.ts'
import { hostReply, nameIn } from './settings.ts'

/** What decides how a machine resolves its own name. */
export interface MachineNameFacts {
  readonly hostname: string
  /** The text of /etc/hosts. */
  readonly hostsFile: string
  readonly nameServers: readonly string[]
}

/** A machine's names, and its node's addresses. */
export interface MachineHostEntry {
  readonly names: readonly string[]
  readonly ips: readonly string[]
}

const LOCALHOST = /^(ip6-|localhost\d?(\.|$))/

/**
 * The names that must not be passed on to the machine's name servers. A resolver on loopback, such
 * as systemd-resolved, answers them from /etc/hosts with 127.0.1.1, which in a pod is the pod.
 */
export function loopbackNamesOf({ hostname, hostsFile, nameServers }: MachineNameFacts): string[] {
  if (!nameServers.some(isLoopback)) return []
  const own = hostname.toLowerCase()
  const lines = hostsFile
    .toLowerCase()
    .split('\n')
    .map((line) => line.replace(/#.*/, '').trim().split(/\s+/))
    .filter((words) => words.includes(own))
  const aliases = lines.flatMap(([address = '', ...names]) => (isLoopback(address) ? names : []))
  // Without an entry, systemd-resolved makes up an answer, which may be 127.0.0.2.
  const names = lines.length > 0 ? aliases : [own]
  return [...new Set(names.flatMap((name) => (LOCALHOST.test(name) ? [] : (nameIn(name) ?? []))))]
}

/** Only for an address: the name may be a domain too, whose other records are outside. */
export function machineReply(
  machine: MachineHostEntry | undefined,
  question: Question,
): DnsResponseContent | undefined {
  if (machine === undefined || (question.type !== 'A' && question.type !== 'AAAA')) return undefined
  return hostReply({ hosts: new Map(machine.names.map((name) => [name, machine.ips])) }, question)
}
