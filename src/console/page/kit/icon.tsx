import type { VNode } from 'preact'

/** Strokes on a grid of 16. */
const PATHS = {
  overview: 'M2 2h5v5H2zM9 2h5v5H9zM2 9h5v5H2zM9 9h5v5H9z',
  node: 'M2 2.5h12v4.5H2zM2 9h12v4.5H2zM4.5 4.75h.01M4.5 11.25h.01',
  workload: 'M8 2l6 3-6 3-6-3zM2 8l6 3 6-3M2 11l6 3 6-3',
  pod: 'M8 1.5l5.5 3v7l-5.5 3-5.5-3v-7zM2.5 4.5l5.5 3 5.5-3M8 7.5v7',
  service: 'M6 2h4v3H6zM1.5 11h4v3h-4zM10.5 11h4v3h-4zM8 5v3M3.5 11V8h9v3',
  mesh: 'M1.5 6.5h3v3h-3zM11.5 1.5h3v3h-3zM11.5 11.5h3v3h-3zM4.5 7l7-3.5M4.5 9l7 3.5M13 4.5v7',
  volume: 'M2 9l2-6h8l2 6v4H2zM2 9h12M11.5 11h.01',
  helm: 'M3.5 8a4.5 4.5 0 1 0 9 0a4.5 4.5 0 1 0-9 0M8 1v14M2 4.5l12 7M2 11.5l12-7',
  search: 'M2 7a5 5 0 1 0 10 0A5 5 0 1 0 2 7M10.5 10.5L14 14',
  menu: 'M2 4h12M2 8h12M2 12h12',
  event: 'M1.5 8h3l2-5 3 10 2-5h3',
  object: 'M3.5 1.5h6l3 3v10h-9zM6 8h4M6 11h4',
  member: 'M2.5 4a5.5 2 0 1 0 11 0a5.5 2 0 1 0-11 0v8a5.5 2 0 0 0 11 0V4M2.5 8a5.5 2 0 0 0 11 0',
  key: 'M2 11a3 3 0 1 0 6 0a3 3 0 1 0-6 0M7.2 8.8L14 2M11.5 4.5l2 2',
  clock: 'M2 8a6 6 0 1 0 12 0A6 6 0 1 0 2 8M8 4.5V8l2.5 1.5',
  load: 'M3 14V9M8 14V2M13 14V6',
  folder: 'M1.5 3h4.5l1.5 2h7v8h-13z',
  chevron: 'M6 3.5L10.5 8 6 12.5',
  close: 'M4 4l8 8M12 4l-8 8',
  lock: 'M3.5 7h9v7h-9zM5.5 7V4.5a2.5 2.5 0 0 1 5 0V7',
  warning: 'M8 2l6.5 11.5h-13zM8 6.5v3M8 11.5h.01',
  empty: 'M2 9l2-6h8l2 6v4H2zM2 9h3.5l1 1.5h3l1-1.5H14',
  sun: 'M5 8a3 3 0 1 0 6 0A3 3 0 1 0 5 8M8 1v1M8 14v1M1 8h1M14 8h1M3 3h0M13 13h0M3 13h0M13 3h0',
  moon: 'M13.5 9.5a6 6 0 1 1-7-7 5 5 0 0 0 7 7z',
  signOut: 'M6 2.5H2.5v11H6M6.5 8H14M11 5l3 3-3 3',
}

export type IconName = keyof typeof PATHS

/** A small picture in the colour of the text. Screen readers skip it. */
export function Icon({ name }: { readonly name: IconName }): VNode {
  return (
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  )
}

interface IconButtonProps {
  readonly icon: IconName
  readonly label: string
  readonly onClick: () => void
}

/** A button that shows only an icon. */
export function IconButton({ icon, label, onClick }: IconButtonProps): VNode {
  return (
    <button type="button" class="plain" aria-label={label} title={label} onClick={onClick}>
      <Icon name={icon} />
    </button>
  )
}
