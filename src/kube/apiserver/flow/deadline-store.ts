import type { ObjectReadWriter } from '../storage/etcd-object-store.ts'
import type { RequestDeadline } from './request-deadline.ts'

/**
 * A store that starts no write below `home` once the request has ended. Other paths stay writable,
 * so that a failed request can release what it has allocated.
 */
export function storeUntil(
  deadline: RequestDeadline,
  home: string,
  store: ObjectReadWriter,
): ObjectReadWriter {
  return {
    read: (path) => store.read(path),
    list: (below) => store.list(below),
    write: async (path, ...change) => {
      if (path.startsWith(home)) deadline.check()
      return await store.write(path, ...change)
    },
    remove: async (path, ...change) => {
      if (path.startsWith(home)) deadline.check()
      return await store.remove(path, ...change)
    },
  }
}
