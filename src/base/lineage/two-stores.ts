// What a member and `keelson status` say when two stores have one name.

/** How the report of a foreign member begins. */
export const TWO_STORES = 'two stores claim the same members'

/** The commands that end the conflict. They are the same on both sides. */
export const KEEP_ONE_STORE =
  'compare them with keelson status, and choose the one to keep. If that has no leader, stop ' +
  'all members, run keelson recover --apply DATA-DIR on its newest directory, start that member, ' +
  'and add the others with keelson member add. If it has a leader, stop the members of the ' +
  'other store, and run keelson member rejoin NAME for each. Move their data away first'
