/**
 * The known word that a user probably meant, or undefined if none is close. Case, dashes and
 * underscores do not count, so `kill-leader` finds `killLeader`.
 */
export function closestWord(given: string, known: readonly string[]): string | undefined {
  const typed = plainForm(given)
  // In a short word, two changes make another word.
  let fewestEdits = typed.length > 5 ? 3 : 2
  let closest: string | undefined
  for (const word of known) {
    const candidate = plainForm(word)
    if (Math.abs(candidate.length - typed.length) >= fewestEdits) continue
    const edits = editDistance(typed, candidate)
    if (edits >= fewestEdits || edits >= candidate.length) continue
    fewestEdits = edits
    closest = word
  }
  return closest
}

function plainForm(word: string): string {
  return word.toLowerCase().replaceAll(/[-_]/g, '')
}

/** The fewest insertions, deletions, replacements and swaps of neighbours from `a` to `b`. */
function editDistance(a: string, b: string): number {
  const rows: number[][] = []
  const at = (i: number, j: number): number => rows[i]?.[j] ?? Infinity
  for (let i = 0; i <= a.length; i++) {
    const row = [i]
    rows.push(row)
    for (let j = 1; j <= b.length; j++) {
      const replaced = at(i - 1, j - 1) + Number(a[i - 1] !== b[j - 1])
      const swapped = a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1] ? at(i - 2, j - 2) + 1 : j + i
      row.push(Math.min(at(i - 1, j) + 1, at(i, j - 1) + 1, replaced, swapped))
    }
  }
  return at(a.length, b.length)
}
