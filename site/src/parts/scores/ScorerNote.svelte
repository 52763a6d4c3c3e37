<script lang="ts">
  // Shown wherever muster's metric stands beside a task's own.
  import Definition from '../display/Definition.svelte';
</script>

<p class="second small-text">lm-eval’s metric needs the task’s answer format. <Definition term="muster_acc" text="muster_acc" /> finds the answer in a response of any form.</p>
