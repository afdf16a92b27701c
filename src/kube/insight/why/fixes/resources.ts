// Fixes for requests, limits and quotas. Amounts are in millicores, bytes or pieces.
import type { Container } from '../../../api/generated/core.ts'
import { amountsOf } from '../../../api/objects/requests.ts'
import { formatQuantity, NANO } from '../../../api/quantity.ts'
import { noting, type SuggestedShellCommand } from '../commands.ts'
import { changeContainers, replicasOf, type PodOwningWorkload } from '../objects/origin.ts'

const MEBIBYTE = 2 ** 20
const ESTIMATE = 'The amounts are estimates. Adjust them to what the program really uses.'
const MODEST: Readonly<Record<string, string>> = { cpu: '100m', memory: '128Mi' }
const REQUEST_MAX = new Map([
  ['cpu', 500],
  ['memory', 1024 * MEBIBYTE],
  ['ephemeral-storage', 1024 * MEBIBYTE],
])

/** Rounds bytes down to whole mebibytes. */
export function amountText(name: string, amount: number): string {
  if (name === 'cpu') return formatQuantity({ nano: BigInt(amount) * 1_000_000n, form: 'decimal' })
  const rounded = amount < MEBIBYTE ? amount : amount - (amount % MEBIBYTE)
  return formatQuantity({ nano: BigInt(rounded) * NANO, form: 'binary' })
}

/** Lowers requests so that all replicas, and one more during a rollout, fit into `free`. */
export function smallerRequests(
  origin: PodOwningWorkload,
  name: string,
  wanted: number,
  free: number,
): SuggestedShellCommand | undefined {
  const share = Math.min(free / (replicasOf(origin) + 1), REQUEST_MAX.get(name) ?? 0)
  if (share < 1) return undefined
  const fix = changeContainers(origin, ({ resources }) => {
    const own = amountsOf({ ...resources.limits, ...resources.requests }).get(name)
    return own
      ? {
          resources: { requests: { [name]: amountText(name, Math.floor((own / wanted) * share)) } },
        }
      : {}
  })
  return noting(
    fix,
    `This lowers the request to an amount that fits. If the program needs more ${name}, add a node instead.`,
  )
}

/** Sets the entries, such as `limits.cpu`, on each container that lacks them. */
export function addResources(
  origin: PodOwningWorkload,
  entries: readonly string[],
): SuggestedShellCommand | undefined {
  const changeOf = ({ resources: { requests, limits } }: Container): object => {
    const added: Record<string, Record<string, string | undefined>> = {}
    for (const entry of entries) {
      const [name = '', side = 'requests'] = entry.split('.').toReversed()
      const own = side === 'limits' ? { ...requests, ...limits } : { ...limits, ...requests }
      added[side] = { ...added[side], [name]: own[name] ?? MODEST[name] }
    }
    return { resources: added }
  }
  return noting(changeContainers(origin, changeOf), ESTIMATE)
}

/** Moves requests and limits into the bounds that a LimitRange's refusal names. */
export function withinBounds(
  origin: PodOwningWorkload,
  message: string,
): SuggestedShellCommand | undefined {
  const bounds = [...message.matchAll(/(max|min)imum (\S+) usage per Container is ([\d.]*\w+)/g)]
  const clamp = (amounts: Container['resources']['limits']): object => {
    const changes = bounds.flatMap(([, end, name = '', bound = '']) => {
      const excess =
        Number(amountsOf(amounts).get(name)) - Number(amountsOf({ [name]: bound }).get(name))
      return (end === 'max' ? excess > 0 : excess < 0) ? [[name, bound] as const] : []
    })
    return Object.fromEntries(changes)
  }
  if (bounds.length === 0) return undefined
  return changeContainers(origin, ({ resources }) => ({
    resources: { requests: clamp(resources.requests), limits: clamp(resources.limits) },
  }))
}
