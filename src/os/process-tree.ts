import { readdirSync } from 'node:fs'
import { unlessThrown } from '../base/index.ts'
import { textOrEmpty } from './files.ts'

/** The pids of a process and all its descendants. Without Linux's `/proc`, only its own. */
export function processTree(root: number): readonly number[] {
  const pids = (unlessThrown(() => readdirSync('/proc')) ?? []).map(Number).filter(Number.isInteger)
  const children = Map.groupBy(pids, (pid) => {
    const stat = textOrEmpty(`/proc/${pid}/stat`)
    return Number(stat.slice(stat.lastIndexOf(')')).split(' ')[2])
  })
  const found = [root]
  for (const pid of found) found.push(...(children.get(pid) ?? []))
  return found
}
