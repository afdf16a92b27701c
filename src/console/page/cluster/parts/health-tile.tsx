import type { VNode } from 'preact'
import { countText } from '../../kit/format.ts'
import { Icon, type IconName } from '../../kit/icon.tsx'
import { linkTo } from '../../shell/router.ts'
import { allItemsOf, itemsOf, type LiveListItems } from '../lists.ts'
import { tally, type DisplayStatus } from '../model/status.ts'

interface HealthTileProps {
  readonly title: string
  /** The path of the view that the tile leads to, if that is not the title. */
  readonly view?: string
  readonly icon: IconName
  readonly statuses: LiveListItems<DisplayStatus>
  /** The kinds that the counts lack. */
  readonly unread?: readonly string[]
}

/** The number of objects of one sort, and how many of them have each status. */
export function HealthTile({ title, view, icon, statuses, unread = [] }: HealthTileProps): VNode {
  // Old counts in green would say that all is well.
  const failure =
    statuses.state === 'failed'
      ? statuses.failure
      : statuses.state === 'ready'
        ? statuses.staleBy
        : undefined
  const tallies = failure ? [] : tally(itemsOf(statuses))
  const count = statuses.state === 'ready' ? countText(itemsOf(statuses).length) : ''
  return (
    <a class="card health-tile" href={linkTo(view ?? title.toLowerCase())} title={failure?.message}>
      <header>
        <h2>
          <Icon name={icon} />
          {title}
        </h2>
        <strong>{failure ? '–' : allItemsOf(statuses) ? count : `${count}…`}</strong>
      </header>
      <div class="shares">
        {tallies.map(({ text, tone, count }) => (
          <div key={text} class={tone} style={{ flexGrow: count }} />
        ))}
      </div>
      <p>
        {failure &&
          (failure.code === 'forbidden' ? 'You lack permission to see this' : 'Cannot tell')}
        {tallies.map(({ text, tone, count }) => (
          <span key={text}>
            <b class={tone}>{countText(count)}</b> {text.toLowerCase()}{' '}
          </span>
        ))}
        {unread.length > 0 && <span>Cannot tell about {unread.join(', ')}</span>}
      </p>
    </a>
  )
}
