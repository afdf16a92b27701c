import type { ComponentChildren, VNode } from 'preact'
import { useFirst } from './show-more.tsx'

interface PlainTableProps {
  readonly label: string
  readonly columns: readonly string[]
  readonly rows: readonly (readonly ComponentChildren[])[]
}

/** A short table whose cells wrap. A column in which all cells are undefined is left out. */
export function PlainTable({ label, columns, rows }: PlainTableProps): VNode {
  const [shown, more] = useFirst(rows, 100)
  const used = [...columns.entries()].filter(([at]) => rows.some((row) => row[at] !== undefined))
  return (
    <>
      <div class="table-frame">
        <table class="plain-table" aria-label={label}>
          <thead>
            <tr>
              {used.map(([, title]) => (
                <th scope="col">{title.split(/(?=\/)/).map((part) => [part, <wbr />])}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {shown.map((row) => (
              <tr>
                {used.map(([at, title]) => (
                  <td data-title={title}>{row[at]}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {more}
    </>
  )
}
