import { signal } from '@preact/signals'

/** The time, renewed every second. */
export const now = signal(Date.now())
setInterval(() => (now.value = Date.now()), 1000)
