import { errorText } from '../../../base/index.ts'
import { runProgram } from '../../host/programs.ts'
import { hookCommands, tableCommands } from './layout.ts'
import { RuleTable } from './rule-table.ts'
import type { ServiceRules } from './service-rules.ts'

const TABLE = 'ip keelson-services'
/** In a user namespace nft cannot enlarge its netlink buffer, which is 208 KiB by default. */
const SMALL_TRANSACTION_CHARS = 32_000

/** Replaces the proxy's table in one moment. Established connections go on, through conntrack. */
export async function replaceTable(
  services: ReadonlyMap<string, ServiceRules>,
  clusterCidr: string,
): Promise<RuleTable> {
  const listing = await runProgram(['nft', 'list', 'tables', 'ip'])
  const old: string[] = listing.match(new RegExp(`${TABLE}(-\\d+)?$`, 'gm')) ?? []
  const deletions = old.map((name) => `delete table ${name}`)
  const contents = (table: RuleTable): string[] => [
    tableCommands(table.name, clusterCidr),
    ...table.update(services),
  ]
  const table = new RuleTable(TABLE)
  if (await tryTransaction([...deletions, ...contents(table), hookCommands(TABLE)])) return table

  // Too long for one transaction: a table with a free name is filled, and then takes over.
  let name = TABLE
  for (let number = 2; old.includes(name); number++) name = `${TABLE}-${number}`
  const staged = new RuleTable(name)
  try {
    await applyInParts([...contents(staged), [hookCommands(name), ...deletions].join('\n')])
  } catch (error) {
    await transact([`delete table ${name}`]).catch(() => undefined)
    throw error
  }
  return staged
}

/** Applies steps as one transaction, or as several if the kernel cannot take so much at once. */
export async function applySteps(steps: readonly string[]): Promise<void> {
  if (steps.length > 0 && !(await tryTransaction(steps))) await applyInParts(steps)
}

async function applyInParts(steps: readonly string[]): Promise<void> {
  let part: string[] = []
  let chars = 0
  for (const step of steps) {
    if (chars + step.length > SMALL_TRANSACTION_CHARS) {
      await transact(part)
      part = []
      chars = 0
    }
    part.push(step)
    chars += step.length
  }
  await transact(part)
}

/** Resolves with false if the transaction is too long. Nothing has changed then. */
async function tryTransaction(steps: readonly string[]): Promise<boolean> {
  try {
    await transact(steps)
    return true
  } catch (error) {
    if (errorText(error).includes('Message too long')) return false
    throw error
  }
}

async function transact(steps: readonly string[]): Promise<void> {
  await runProgram(['nft', '-f', '-'], { input: `${steps.join('\n')}\n` })
}
