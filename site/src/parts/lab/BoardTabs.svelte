<script lang="ts">
  // Keeps the lab's own questions apart from the ranked tasks. A visitor has only the latter.
  import { session } from '../../lib/session.svelte.ts';
  import Tabs from '../controls/Tabs.svelte';
  import { kOwnBoards } from './boards.ts';
  let { at }: { at: 'public' | 'own' } = $props();
  const tabs = $derived([{ key: 'public', to: '/leaderboard?tab=public', text: 'Public benchmarks' }, { key: 'own', to: kOwnBoards, text: session.is_local ? 'Your questions' : 'The lab’s questions' }]);
</script>

{#if session.user !== null || session.is_local}<div class="no-print"><Tabs label="Leaderboards" {tabs} {at} /></div>{/if}
