/* Shortcuts for numpy's arrays, by the rules of shortcuts.h: a vector added to a row, some rows of a column. */

#pragma once
#include "shortcuts.h"
#define NPY_NO_DEPRECATED_API NPY_API_VERSION
#include <numpy/ndarrayobject.h>

SELDOM int find_numpy(void) {
    if (_import_array() == 0) return 1;
    PyErr_Clear();
    PyArray_API = NULL;
    return 0;
}

/* Whether it is a plain array with cells as the machine has them. */
static inline int is_array(PyObject *object, int dimensions) {
    PyArrayObject *array = (PyArrayObject *)object;
    return (likely(PyArray_API != NULL) || find_numpy()) && PyArray_CheckExact(object)
        && PyArray_NDIM(array) == dimensions && PyArray_ISBEHAVED_RO(array);
}

/* ---------------------------------------------------------------- rows */

static inline int has_amounts(PyObject *object, int dimensions) {
    PyArrayObject *array = (PyArrayObject *)object;
    return is_array(object, dimensions) && PyArray_TYPE(array) == NPY_DOUBLE && PyArray_ISWRITEABLE(array);
}

/* `cache.deltas.add`. The cells of a node lie far apart, so those that stay as they are are not touched. */
static int add_vector(PyObject *block, CPyTagged row, PyObject *vector, double sign) {
    PyArrayObject *sums = (PyArrayObject *)block, *amounts = (PyArrayObject *)vector;
    if (!has_amounts(block, 2) || !has_amounts(vector, 1) || PyArray_DIM(sums, 0) != PyArray_DIM(amounts, 0)
        || !CPyTagged_CheckShort(row) || row >> 1 >= (CPyTagged)PyArray_DIM(sums, 1)) {
        PyErr_SetString(PyExc_ValueError, "the table has no such row, or the vector is not one of its");
        return -1;
    }
    char *first = PyArray_BYTES(sums) + (row >> 1) * PyArray_STRIDE(sums, 1), *given = PyArray_BYTES(amounts);
    npy_intp count = PyArray_DIM(sums, 0), step = PyArray_STRIDE(sums, 0), given_step = PyArray_STRIDE(amounts, 0);
    for (npy_intp place = 0; place < count; place++) {
        double amount = *(double *)(given + place * given_step);
        if (amount != 0) *(double *)(first + place * step) += sign * amount;
    }
    return 0;
}

/* ---------------------------------------------------------------- columns */

static inline int is_column(PyObject *object) {
    return is_array(object, 1) && PyArray_IS_C_CONTIGUOUS((PyArrayObject *)object);
}

/* An array for so many cells like those of the column. */
static PyArrayObject *like(PyArrayObject *column, npy_intp count) {
    PyArray_Descr *kind = (PyArray_Descr *)Py_NewRef(PyArray_DESCR(column));
    return (PyArrayObject *)PyArray_NewFromDescr(&PyArray_Type, kind, 1, &count, NULL, NULL, 0, NULL);
}

/* `column[rows]`, for cells of so many bytes. */
static inline PyObject *at_rows(PyArrayObject *column, PyArrayObject *rows, size_t bytes) {
    npy_intp count = PyArray_DIM(rows, 0), length = PyArray_DIM(column, 0), *given = PyArray_DATA(rows);
    PyArrayObject *found = like(column, count);
    if (!found) return NULL;
    char *from = PyArray_BYTES(column), *to = PyArray_BYTES(found);
    for (npy_intp place = 0; place < count; place++) {
        npy_intp row = given[place] < 0 ? given[place] + length : given[place];
        if (unlikely((size_t)row >= (size_t)length)) {
            Py_DECREF(found);
            return PyObject_GetItem((PyObject *)column, (PyObject *)rows);
        }
        memcpy(to + place * bytes, from + row * bytes, bytes);
    }
    return (PyObject *)found;
}

/* `column[mask]`. Each cell is written, and stays if it is wanted: the machine could not guess which ones are. */
static inline PyObject *where_set(PyArrayObject *column, PyArrayObject *mask, size_t bytes) {
    npy_bool *wanted = PyArray_DATA(mask);
    npy_intp count = PyArray_CountNonzero(mask);
    PyArrayObject *found = count < 0 ? NULL : like(column, count);
    if (!found) return NULL;
    char *from = PyArray_BYTES(column), *to = PyArray_BYTES(found);
    for (npy_intp row = 0, place = 0; place < count; place += wanted[row++] != 0)
        memcpy(to + place * bytes, from + row * bytes, bytes);
    return (PyObject *)found;
}

/* `object[key]`. numpy is ready for any key; for these two a plain loop is enough. */
OFTEN PyObject *get_some(PyObject *object, PyObject *key) {
    PyArrayObject *column = (PyArrayObject *)object, *some = (PyArrayObject *)key;
    if (!is_column(key) || !is_column(object) || !PyArray_ISNUMBER(column)) return PyObject_GetItem(object, key);
    int is_mask = PyArray_TYPE(some) == NPY_BOOL && PyArray_DIM(some, 0) == PyArray_DIM(column, 0);
    if (is_mask || PyArray_TYPE(some) == NPY_INTP) {
        if (PyArray_ITEMSIZE(column) == 8) return is_mask ? where_set(column, some, 8) : at_rows(column, some, 8);
        if (PyArray_ITEMSIZE(column) == 1) return is_mask ? where_set(column, some, 1) : at_rows(column, some, 1);
    }
    return PyObject_GetItem(object, key);
}
