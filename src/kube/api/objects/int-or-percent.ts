/** Resolves a count such as `maxSurge`, which is a number or a percentage of `total`. */
export function scaledCount(value: number | string, total: number, round: 'up' | 'down'): number {
  if (typeof value === 'number') return value
  const exact = (Number.parseInt(value, 10) * total) / 100
  return round === 'up' ? Math.ceil(exact) : Math.floor(exact)
}
