import { commandsWith } from '../../../xcat/commands';

/** Begins the title of a connection that has sent no request yet, or whose request is held back. */
const withoutRequest = 'Instance';

/** Matches the name of a command that a move may cut off, or the title of its request. Perl uses this pattern too. */
export const harmlessCommand = new RegExp(`^(${[withoutRequest, ...commandsWith('isHarmless')].join('|')})( |:|$)`);
