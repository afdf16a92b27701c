import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import type { ConsoleSessionInfo } from '../../protocol/index.ts'
import { signOut } from '../connection/session.ts'
import { Icon, IconButton } from '../kit/icon.tsx'
import { linkTo, replaceRoute } from './router.ts'
import { theme, toggleTheme } from './theme.ts'
import type { ConsoleView } from './view.ts'

const HALVES = { cluster: 'Cluster', store: 'Store' }

interface SidebarProps {
  readonly views: readonly ConsoleView[]
  readonly current: ConsoleView | undefined
  readonly user: ConsoleSessionInfo
}

/** The navigation, and the signed-in user. On a phone they are behind a button. */
export function Sidebar({ views, current, user }: SidebarProps): VNode {
  const isDark = theme.value === 'dark'
  const [isOpen, setOpen] = useState(false)
  const closeAtLink = ({ target }: Event): void => {
    if ((target as Element).closest('a') !== null) setOpen(false)
  }
  return (
    <aside class={isOpen ? 'sidebar open' : 'sidebar'} onClick={closeAtLink}>
      <button class="skip" onClick={() => document.querySelector('main')?.focus()}>
        Skip to content
      </button>
      <a class="brand" href={linkTo('')}>
        <img src="icon.svg" alt="" />
        Keelson
      </a>
      <button class="menu" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <Icon name={isOpen ? 'close' : 'menu'} />
        Menu
      </button>
      {Object.entries(HALVES).map(([half, title]) => {
        const listed = views.filter((view) => view.half === half)
        return listed.length > 0 && <Group title={title} views={listed} current={current} />
      })}
      <footer>
        <span class="user" title={user.user}>
          {user.user}
        </span>
        <IconButton
          icon={isDark ? 'sun' : 'moon'}
          label={isDark ? 'Light theme' : 'Dark theme'}
          onClick={toggleTheme}
        />
        <IconButton icon="signOut" label="Sign out" onClick={leave} />
      </footer>
    </aside>
  )
}

/** The next user may have no right to this view. */
function leave(): void {
  void signOut()
  replaceRoute(linkTo(''))
}

function Group({ title, views, current }: Omit<SidebarProps, 'user'> & { title: string }): VNode {
  return (
    <nav aria-label={title}>
      <h2>{title}</h2>
      {views.map(
        (view) =>
          view.icon && (
            <a href={linkTo(view.path)} aria-current={view === current ? 'page' : undefined}>
              <Icon name={view.icon} />
              {view.title}
            </a>
          ),
      )}
    </nav>
  )
}
