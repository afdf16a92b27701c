import { structuredPatch } from 'diff'
import type { VNode } from 'preact'
import { useMemo } from 'preact/hooks'
import { Empty } from './states.tsx'

/** Comparing takes quadratic time, so texts that differ in more lines are not compared. */
const CHANGED_LINES_MAX = 3000
const CLASSES: Readonly<Record<string, string>> = { '+': 'added', '-': 'removed' }

/** The lines in which two texts differ, with some context. */
export function DiffView(props: { readonly before: string; readonly after: string }): VNode {
  const { before, after } = props
  const hunks = useMemo(() => {
    const options = { context: 3, maxEditLength: CHANGED_LINES_MAX }
    return structuredPatch('', '', before, after, '', '', options)?.hunks
  }, [before, after])
  if (hunks === undefined) return <Empty title={`More than ${CHANGED_LINES_MAX} lines differ`} />
  if (hunks.length === 0) return <Empty title="No difference" />
  return (
    <div class="diff" role="group" aria-label="Difference" tabIndex={0}>
      {hunks.map(({ newStart, lines }) => (
        <>
          <div class="hunk">line {newStart}</div>
          {lines.map(
            (line) => !line.startsWith('\\') && <div class={CLASSES[line.charAt(0)]}>{line}</div>,
          )}
        </>
      ))}
    </div>
  )
}
