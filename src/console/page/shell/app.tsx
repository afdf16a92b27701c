import type { VNode } from 'preact'
import { useEffect, useErrorBoundary, useState } from 'preact/hooks'
import type { ConsoleSessionInfo } from '../../protocol/index.ts'
import { ActionList } from '../actions/action-list.tsx'
import { failureOf } from '../connection/failure.ts'
import { session } from '../connection/session.ts'
import { connection } from '../connection/socket.ts'
import { Empty, Failed, Loading } from '../kit/states.tsx'
import { Toasts } from '../kit/toasts.tsx'
import { ApiReadiness } from '../kube/api-readiness.tsx'
import { NamespacePicker } from '../kube/namespace-picker.tsx'
import { namespace } from '../kube/scope.ts'
import { CLUSTER_TIMELINE } from '../object/history/cluster-timeline.ts'
import { TimeControl } from '../time/time-control.tsx'
import { findFirstView, type FirstView } from './first-view.ts'
import { replaceRoute, route } from './router.ts'
import { Sidebar } from './sidebar.tsx'
import { SignIn } from './sign-in.tsx'
import type { ConsoleView } from './view.ts'

/** After this, the usual first view opens, and shows what is wrong. */
const FIRST_VIEW_MS = 5000

/** The whole page. */
export function App({ views }: { readonly views: readonly ConsoleView[] }): VNode {
  const user = session.value
  if (user === undefined) return <SignIn />
  const allowed = views.filter(({ half }) => (half === 'store' ? user.hasStore : user.hasKube))
  return <Console key={user.token} views={allowed} user={user} />
}

function Console({
  views,
  user,
}: {
  views: readonly ConsoleView[]
  user: ConsoleSessionInfo
}): VNode {
  const { path, params } = route.value
  const view = path === '' ? views[0] : views.find((one) => one.path === path)
  useEffect(() => void (document.title = `${view?.title ?? 'Not found'} · Keelson`), [view])
  // All views scroll in one element, and another view or object begins at its top.
  useEffect(() => {
    document.querySelector('main')?.scrollTo(0, 0)
  }, [path, params['kind'], params['name'], params['revision']])
  const isConnecting = !useFirstView(user, path)
  return (
    <div class="shell">
      <Sidebar views={views} current={view} user={user} />
      <div class="content">
        {connection.value === 'lost' && (
          <p class="banner bad" role="alert">
            Disconnected. What you see may be out of date. Reconnecting…
          </p>
        )}
        {view?.half === 'cluster' && !isConnecting && connection.value === 'open' && (
          <ApiReadiness />
        )}
        <ActionList />
        {view?.half === 'cluster' && !isConnecting && (
          <div class="scope">
            <NamespacePicker />
            <TimeControl timeline={CLUSTER_TIMELINE} />
          </div>
        )}
        {view?.timeline && !isConnecting && (
          <div class="scope">
            <TimeControl timeline={view.timeline} />
          </div>
        )}
        <main tabIndex={-1}>{isConnecting ? <Loading /> : <Current key={path} view={view} />}</main>
      </div>
      <Toasts />
    </div>
  )
}

/** Whether a view can be drawn. A page that opens without one first finds one for its user. */
function useFirstView(user: ConsoleSessionInfo, path: string): boolean {
  const [isFound, setFound] = useState(path !== '')
  const isConnecting = connection.value === 'connecting'
  useEffect(() => {
    if (isFound || isConnecting) return
    void findFirstView(user, namespace.peek(), AbortSignal.timeout(FIRST_VIEW_MS))
      .catch((): FirstView => ({}))
      .then((found) => {
        if (session.peek() !== user) return
        namespace.value = found.namespace ?? namespace.peek()
        if (found.link !== undefined && route.peek().path === '') replaceRoute(found.link)
        setFound(true)
      })
  }, [isConnecting])
  return !isConnecting && (isFound || path !== '')
}

/** An object that a view cannot draw must not take the navigation with it. */
function Current({ view }: { view: ConsoleView | undefined }): VNode {
  const [error, reset] = useErrorBoundary() as [unknown, () => void]
  const { params } = route.value
  useEffect(() => (error === undefined ? undefined : reset), [params, error])
  if (error !== undefined) return <Failed failure={failureOf(error)} />
  if (view === undefined)
    return <Empty title="This view does not exist, or your session has no access to it" />
  return <view.Content params={params} />
}
