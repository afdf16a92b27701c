import { applySteps, listTables, NFT, transact } from '../nft.ts'
import { filterHooks, filterSteps } from './filter-table.ts'
import { guardHooks, guardSteps } from './guard-table.ts'
import type { NodeNetworkPolicyRules } from './model.ts'

const NAME = 'keelson-policies'
const OWN = new RegExp(`^\\w+ ${NAME}-\\d+$`)

/** The kernel's tables for network policies and the guard. They stay when the agent ends. */
export class NetworkPolicyTables {
  /** With their families. Undefined while unknown: after a restart, and after a failure. */
  #present: readonly string[] | undefined
  #applied: string | undefined

  /** The tables that are known to be in force. */
  get names(): readonly string[] {
    return this.#present ?? []
  }

  /** Makes the next `replace` write the tables, even if the rules are the same. */
  forget(): void {
    this.#present = undefined
    this.#applied = undefined
  }

  /**
   * Fills new tables, hooks them in one transaction, and only then deletes the old ones. Meanwhile
   * a packet must pass both, so none slips through. After a failure the old ones stay in force.
   * Resolves with the old ones that another program had already deleted.
   */
  async replace(stacks: readonly NodeNetworkPolicyRules[]): Promise<readonly string[]> {
    const text = policySteps(NAME, stacks).join('\n')
    if (text === this.#applied) return []
    const old = await this.#takePresent()
    let number = 1
    while (old.some((table) => table.endsWith(`-${number}`))) number++
    const name = `${NAME}-${number}`
    const tables = [...filtered(stacks).map((rules) => filterTable(name, rules)), `bridge ${name}`]
    await applySteps(policySteps(name, stacks)).catch(async (error: unknown) => {
      await deleteTables(tables).catch(() => undefined)
      throw error
    })
    const lost = await deleteTables(old)
    this.#present = tables
    this.#applied = text
    return lost
  }

  /** The tables that exist. They count as unknown until the caller's change has succeeded. */
  async #takePresent(): Promise<readonly string[]> {
    const known = this.#present
    this.forget()
    if (known !== undefined) return known
    return (await listTables()).filter((table) => OWN.test(table))
  }
}

/** Each family has a filter table, and all share the guard table. */
export function policySteps(name: string, stacks: readonly NodeNetworkPolicyRules[]): string[] {
  const guard = `bridge ${name}`
  const hooks = [
    ...filtered(stacks).flatMap((rules) => filterHooks(filterTable(name, rules), rules)),
    ...guardHooks(guard, stacks),
  ]
  return [
    ...filtered(stacks).flatMap((rules) => filterSteps(filterTable(name, rules), rules)),
    ...guardSteps(guard, stacks),
    hooks.join('\n'),
  ]
}

function filtered(stacks: readonly NodeNetworkPolicyRules[]): readonly NodeNetworkPolicyRules[] {
  return stacks.filter(({ isOpen }) => !isOpen)
}

function filterTable(name: string, { subnet }: NodeNetworkPolicyRules): string {
  return `${NFT[subnet.family].ip} ${name}`
}

/** Resolves with the tables that were gone already. */
async function deleteTables(tables: readonly string[]): Promise<readonly string[]> {
  if (tables.length === 0) return []
  try {
    await transact(tables.map((table) => `delete table ${table}`))
    return []
  } catch {
    const present = await listTables()
    await transact(tables.flatMap((table) => [`add table ${table}`, `delete table ${table}`]))
    return tables.filter((table) => !present.includes(table))
  }
}
