import type { IpAddressFamily } from '../../../base/net/addresses.ts'
import { isSame } from '../../api/objects/same.ts'
import { NFT } from '../nft.ts'
import type { NftSetElement, ServiceNftRules } from './service-rules.ts'

const NO_RULES: ServiceNftRules = { chains: new Map(), clientSets: new Set(), elements: [] }
/** Keeps a step far below the smallest netlink buffer. */
const RULES_PER_STEP = 50

/**
 * A model of what the Services have put into an nftables table. It turns changes into steps, each
 * of one or more commands. The table forwards correctly after any step, so a list of steps that is
 * too long for one transaction can be cut anywhere.
 */
export class ServiceNftTableModel {
  /** The family and the name. */
  readonly name: string
  readonly #family: IpAddressFamily
  readonly #services = new Map<string, ServiceNftRules>()
  /** For each element, the Services that want it. Several may name the same external address. */
  readonly #claims = new Map<string, Map<string, NftSetElement>>()

  constructor(name: string, family: IpAddressFamily) {
    this.name = name
    this.#family = family
  }

  /** Takes the new rules of some Services, by key. Returns the steps from the old ones to them. */
  update(changes: ReadonlyMap<string, ServiceNftRules>): string[] {
    const additions: string[][] = []
    const removals: string[][] = []
    const touched = new Map<string, NftSetElement | undefined>()
    for (const [service, now] of changes) {
      const before = this.#services.get(service) ?? NO_RULES
      if (now.elements.length === 0) this.#services.delete(service)
      else this.#services.set(service, now)
      additions.push(additionSteps(this.name, this.#family, before, now))
      removals.push(removalSteps(this.name, before, now))
      for (const id of [...before.elements, ...now.elements].map(idOf)) {
        if (!touched.has(id)) touched.set(id, this.#winner(id))
      }
      this.#moveClaims(service, before.elements, now.elements)
    }
    // A cluster address refuses all ports that it lacks, so it must not come before its ports.
    const elements = [...touched]
      .toSorted(([a], [b]) => Number(isClusterIp(a)) - Number(isClusterIp(b)))
      .flatMap(([id, before]) => elementSteps(this.name, before, this.#winner(id)))
    return [...additions.flat(), ...elements, ...removals.flat()]
  }

  #moveClaims(
    service: string,
    before: readonly NftSetElement[],
    now: readonly NftSetElement[],
  ): void {
    for (const id of before.map(idOf)) {
      const claims = this.#claims.get(id)
      claims?.delete(service)
      if (claims?.size === 0) this.#claims.delete(id)
    }
    for (const element of now) {
      const claims = this.#claims.get(idOf(element)) ?? new Map<string, NftSetElement>()
      if (!claims.has(service)) this.#claims.set(idOf(element), claims.set(service, element))
    }
  }

  /** The first Service by key wins, so that all nodes agree. */
  #winner(id: string): NftSetElement | undefined {
    const claims = this.#claims.get(id)
    return claims?.get([...claims.keys()].reduce((a, b) => (a < b ? a : b)))
  }
}

function idOf({ set, key }: NftSetElement): string {
  return `${set} ${key}`
}

function isClusterIp(id: string): boolean {
  return id.startsWith('cluster-ips ')
}

function additionSteps(
  table: string,
  family: IpAddressFamily,
  before: ServiceNftRules,
  now: ServiceNftRules,
): string[] {
  const { addressType } = NFT[family]
  const steps = [...now.clientSets]
    .filter((name) => !before.clientSets.has(name))
    .map((name) => `add set ${table} ${name} { type ${addressType}; flags dynamic, timeout; }`)
  for (const [name, rules] of now.chains) {
    if (isSame(before.chains.get(name), rules)) continue
    // Written from its end, since any tail of a chain that picks an endpoint picks one too.
    const commands = [
      `${before.chains.has(name) ? 'flush' : 'add'} chain ${table} ${name}`,
      ...rules.toReversed().map((rule) => `insert rule ${table} ${name} ${rule}`),
    ]
    while (commands.length > 0) steps.push(commands.splice(0, RULES_PER_STEP).join('\n'))
  }
  return steps
}

function removalSteps(table: string, before: ServiceNftRules, now: ServiceNftRules): string[] {
  const chains = [...before.chains.keys()].filter((name) => !now.chains.has(name)).toReversed()
  const sets = [...before.clientSets].filter((name) => !now.clientSets.has(name))
  return [
    ...chains.map((name) => `flush chain ${table} ${name}\ndelete chain ${table} ${name}`),
    ...sets.map((name) => `delete set ${table} ${name}`),
  ]
}

function elementSteps(table: string, before?: NftSetElement, now?: NftSetElement): string[] {
  if (isSame(before, now)) return []
  const commands: string[] = []
  if (before !== undefined) commands.push(`delete element ${table} ${before.set} { ${before.key} }`)
  if (now !== undefined) {
    const value = now.verdict === undefined ? '' : ` : ${now.verdict}`
    commands.push(`add element ${table} ${now.set} { ${now.key}${value} }`)
  }
  return [commands.join('\n')]
}
