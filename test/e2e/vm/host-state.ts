/** The lines that `after` has more often than `before`, of two outputs of host-state.sh. */
export function addedLines(before: string, after: string): string[] {
  const added = after.split('\n')
  for (const line of before.split('\n')) {
    if (added.includes(line)) added.splice(added.indexOf(line), 1)
  }
  return added
}
