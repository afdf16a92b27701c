/** `0/3 nodes are available: 1 Too many pods, 2 Insufficient cpu.`, from each node's reasons. */
export function unavailableText(nodeCount: number, reasons: readonly string[]): string {
  const counts = new Map<string, number>()
  for (const reason of reasons) counts.set(reason, (counts.get(reason) ?? 0) + 1)
  const counted = [...counts].map(([reason, count]) => `${count} ${reason}`)
  return `0/${nodeCount} nodes are available: ${counted.sort().join(', ')}.`
}
