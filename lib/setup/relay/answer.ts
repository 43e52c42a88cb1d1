import { attachedSet } from '../../xcat/attached';

/** On the active node, does what the set-up of another node asks for. xcatha-compare.timer runs it. @throws Failure as runOk. */
export async function answerRequests(): Promise<void> {
  if (attachedSet() === undefined) return;
  const { serve } = await import('./channel.js');
  await serve(async (node, request) => (await import('./requests.js')).handleRequest(node, request));
}
