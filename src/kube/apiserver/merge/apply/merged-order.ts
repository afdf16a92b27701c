/**
 * Orders the keys of a merged list. Keys in `stated` keep that order, and keys only in `live` stay
 * behind their predecessors. New keys come as late as both orders allow.
 */
export function mergedOrder(live: readonly string[], stated: readonly string[]): readonly string[] {
  const named = new Set(stated)
  const there = new Set(live)
  /** The keys in both lists, in applied order. */
  const shared = stated.filter((item) => there.has(item))
  const order = new Set<string>()
  let atLive = 0
  let atShared = 0
  for (const item of stated) {
    for (; atLive < live.length; atLive++) {
      const old = live[atLive] ?? ''
      if (old === item) break
      // Stop at the shared key that is due next; skip shared keys that are due later.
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
