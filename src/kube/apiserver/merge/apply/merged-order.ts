/**
 * The items of two lists in one: what `stated` names comes in its order, and what only `live` has
 * stays behind what it stood behind. New items come as late as both orders allow.
 */
export function mergedOrder(live: readonly string[], stated: readonly string[]): readonly string[] {
  const named = new Set(stated)
  const there = new Set(live)
  /** What both have, in the order in which it comes. */
  const shared = stated.filter((item) => there.has(item))
  const order = new Set<string>()
  let atLive = 0
  let atShared = 0
  for (const item of stated) {
    for (; atLive < live.length; atLive++) {
      const old = live[atLive] ?? ''
      if (old === item) break
      // A shared item whose turn is later is not waited for; one whose turn is next is.
      if (!named.has(old)) order.add(old)
      else if (old === shared[atShared] && !order.has(old)) break
    }
    if (live[atLive] === item) atLive++
    if (shared[atShared] === item) atShared++
    order.add(item)
  }
  for (const old of live.slice(atLive)) if (!named.has(old)) order.add(old)
  return [...order]
}
