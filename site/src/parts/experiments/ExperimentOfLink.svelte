<script lang="ts">
  // A sweep's link names its experiment. Users who may read it are redirected there; others see the plot.
  import { GET } from '../../lib/api.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { go, place } from '../../lib/router.svelte.ts';
  import { session } from '../../lib/session.svelte.ts';

  const id = $derived(place.query.get('experiment') ?? '');
  const experiment = resource((signal) => GET('/experiments/{id}', { params: { path: { id } }, signal }), { when: () => session.user !== null && /^[0-9a-f]{16}$/.test(id) });
  $effect(() => {
    if (experiment.data) go(`/experiments/${experiment.data.id}`, { replace: true });
  });
</script>
