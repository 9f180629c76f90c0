module gneiss/bench/storm_load

go 1.19
