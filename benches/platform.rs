//! What the benches do differently on Linux and on macOS: only Linux keeps a thread on one CPU.

/// Calls `measure` for each placement of two threads, with its name and a function that starts the other thread in its place.
#[cfg(all(target_os = "linux", not(leasehold_portable)))]
pub(crate) fn for_each_placement(mut measure: impl FnMut(&str, &dyn Fn(Work))) {
    use rustix::thread::{CpuSet, sched_getaffinity, sched_setaffinity};

    /// Keeps this thread, and those that it starts, on one CPU.
    fn pin_to(cpu: usize) {
        let mut set = CpuSet::new();
        set.set(cpu);
        sched_setaffinity(None, &set).expect("the CPU is one of those that are allowed");
    }

    let allowed = sched_getaffinity(None).expect("the kernel says which CPUs this process may use");
    let cpus: Vec<_> = (0..CpuSet::MAX_CPU).filter(|&cpu| allowed.is_set(cpu)).take(2).collect();
    for (&other, name) in cpus.iter().zip(["1 CPU", "2 CPUs"]) {
        measure(name, &|work| {
            pin_to(other);
            std::thread::spawn(work);
            pin_to(cpus[0]);
        });
    }
    sched_setaffinity(None, &allowed).expect("what was allowed still is");
}

#[cfg(any(not(target_os = "linux"), leasehold_portable))]
pub(crate) fn for_each_placement(mut measure: impl FnMut(&str, &dyn Fn(Work))) {
    measure("any CPUs", &|work| drop(std::thread::spawn(work)));
}

type Work = Box<dyn FnOnce() + Send>;
