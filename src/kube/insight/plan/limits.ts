/** Each takes some milliseconds and some tens of kilobytes. */
const NEW_PODS_MAX = 10_000

/** Throws if a plan would have to simulate too many new pods. */
export function checkPodCount(count: number, origin = ''): void {
  if (count > NEW_PODS_MAX) throw new Error(`${origin}a plan simulates at most 10,000 new pods`)
}
